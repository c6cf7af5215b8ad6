// A real kine, the store of small control planes, on a port of 127.0.0.1.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"

namespace quorate::test {

// What kine and an etcd must agree on.
struct KeyState {
    std::int64_t created = 0;
    std::int64_t modified = 0;
    std::string value;
    bool has_lease = false;
    bool operator==(const KeyState&) const = default;
};
std::ostream& operator<<(std::ostream& out, const KeyState& key);
using Keys = std::map<std::string, KeyState>;

// All keys below "/". `etcdctl`: with its endpoint and certificates.
Keys keys_of(std::vector<std::string> etcdctl);

class Kine {
  public:
    // Empty: it was not built on this machine.
    static std::filesystem::path program();

    // `dir`: for its log and the transactions. `endpoint`: as kine expects it, with a database.
    Kine(std::filesystem::path dir, std::string endpoint);

    void start(const std::vector<std::string>& arguments = {});  // returns when it answers
    Process& process() { return process_; }
    const std::string& address() const { return address_; }

    std::vector<std::string> client() const;
    Ran etcdctl(std::vector<std::string> words) const;
    // Writes in the forms that an API server uses; kine knows no others. `what`: "put KEY VALUE" or
    // "del KEY". False: it was not written.
    bool write(const std::string& key, const std::string& what);
    Keys keys() const { return keys_of(client()); }

  private:
    std::filesystem::path dir_;
    std::string endpoint_;
    std::string address_ = "http://127.0.0.1:" + std::to_string(free_port());
    Process process_;
};

// The endpoint for a file of SQLite.
std::string kine_in(const std::filesystem::path& database);

}  // namespace quorate::test
