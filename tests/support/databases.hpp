// Real databases that kine can use, each in a directory of its own.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::test {

enum class DatabaseKind { sqlite, postgres, mariadb };
std::string name_of(DatabaseKind kind);

// A server runs on a port of 127.0.0.1. It refuses to run as root, so then it drops privileges.
class Database {
  public:
    explicit Database(DatabaseKind kind);
    virtual ~Database() = default;

    DatabaseKind kind() const { return kind_; }
    // As kine expects it, with the password.
    virtual std::string endpoint() const = 0;
    // As quorate expects it, without the password.
    virtual std::string address() const = 0;
    const std::string& password() const { return password_; }
    std::filesystem::path password_file() const { return dir_ / "password"; }

    // Of a server.
    virtual void start() {}  // returns when it takes connections
    virtual void stop() {}

  protected:
    const TempDir dir_;

  private:
    DatabaseKind kind_;
    std::string password_ = "s3cret@/:";
};

// It runs, with an empty database `kubernetes` of the user kine. `arguments`: more of the server's.
// nullptr: it is not installed.
std::unique_ptr<Database> make_database(DatabaseKind kind,
                                        const std::vector<std::string>& arguments = {});

}  // namespace quorate::test
