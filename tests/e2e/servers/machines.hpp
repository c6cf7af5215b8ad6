// Machines for `quorate server`: network namespaces on one bridge, each with a directory as its
// disk. The test itself is one more machine on that bridge, and reaches no other network.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {

using Words = std::vector<std::string>;

class Machine {
  public:
    Machine(std::string name, std::string address, const std::filesystem::path& folder);
    ~Machine();

    const std::string& name() const { return name_; }
    const std::string& address() const { return address_; }
    std::string url(int port) const;
    std::string door() const { return url(2382); }
    const std::filesystem::path& dir() const { return layout_.root(); }
    const machine::Layout& layout() const { return layout_; }
    // On the disk of its system, so it stays when the data disk is replaced.
    std::filesystem::path config_dir() const { return folder_ / "config"; }

    Words here(Words command) const;  // a command that runs this one on the machine
    Ran run_here(Words command) const;
    Ran quorate(Words words) const;       // quorate WORDS --dir D
    std::string must(Words words) const;  // the same; returns its output, and throws on a failure

    // `quorate server` with its name and its directories, as a unit runs it. With arguments, as a
    // person does, and with the etcd under test.
    Words server_command(const Words& arguments) const;
    void start(const Words& arguments = {}, Words run_by = {});
    Process& server() { return server_; }
    std::string said() const;  // since the last start
    void await_line(const std::string& text);
    void power_off();  // returns when all its processes are gone

    void set_address(const std::string& address);  // the old one is given up
    void set_link(bool is_up) const;
    pid_t etcd_pid() const;  // 0: none
    std::unique_ptr<etcd::Client> client(const std::filesystem::path& pki) const;
    std::string picture() const;  // for failures

  private:
    std::string name_;
    std::string address_;
    std::filesystem::path folder_;
    machine::Layout layout_;
    Process holder_;  // of the namespace
    Process server_;
};

// A failure that is thrown describes all machines.
class Servers : public testing::Test {
  protected:
    void SetUp() override;
    void TearDown() override;

    // They are called a, b, c and so on. By default their addresses end in 1, 2, 3.
    Machine& add_machine(std::string address = "");
    Machine& at(char name) { return machines_.at(static_cast<std::size_t>(name - 'a')); }

    // The arguments of the command that `token create` prints.
    static Words invitation(const Machine& server, const Words& more = {});
    void found(Machine& machine, Words more = {});
    void join(Machine& machine, const Machine& door);
    // That many servers, and a writer. Returns when all of them count for a majority.
    void form(std::size_t count, const Words& more = {});
    // The same without a writer. Returns their names.
    std::string form_empty(std::size_t count, const Words& more = {});

    // Exactly these servers are listed, and all serve as voters.
    void await_steady(const std::string& names);
    void await(const std::string& what, const std::function<bool()>& condition);
    static nlohmann::json status(const Machine& server);
    static std::string member_id(const Machine& server, const std::string& name);

    void write_to(const std::string& names);  // starts the writer, or gives it other servers
    void expect_no_write_lost();
    Writer& writer() { return *writer_; }
    const std::filesystem::path& dir() const { return dir_.path(); }

  private:
    std::string picture() const;

    TempDir dir_;
    std::deque<Machine> machines_;
    std::optional<Writer> writer_;
};

// One line on stderr with all these texts, and this exit code.
void expect_one_line(const Ran& ran, int status, const Words& texts);

}  // namespace quorate::e2e
