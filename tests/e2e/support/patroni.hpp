// Patroni with its PostgreSQL. Neither runs as root, so then they drop their privileges.
#pragma once

#include <grp.h>
#include <pwd.h>
#include <signal.h>

#include <fstream>
#include <sstream>

#include "tests/e2e/support/cluster.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::e2e {

class Patroni {
  public:
    // Another machine than that of the test.
    struct Host {
        std::string name;
        std::string address;
        std::vector<std::string> enter;  // the command that runs another one there
    };

    explicit Patroni(std::filesystem::path dir, Host host = {"n1", "127.0.0.1", {}})
        : dir_(std::move(dir)), host_(std::move(host)) {
        std::filesystem::create_directory(dir_);
        std::filesystem::permissions(dir_.parent_path(), std::filesystem::perms::others_exec,
                                     std::filesystem::perm_options::add);
        std::filesystem::permissions(dir_, std::filesystem::perms::all);
    }
    // A Patroni that is paused leaves its PostgreSQL running.
    ~Patroni() {
        process_.stop(SIGTERM);
        power_off();
    }

    // For the etcd under test (docs/servers/clients.md).
    static bool is_too_old() {
        return etcd_release()->version >= Version{3, 5, 0} &&
               run({"patroni", "--version"}).out.starts_with("patroni 3.");
    }

    static std::string group() {
        return ::getgrgid(::geteuid() == 0 ? ::getpwnam(user)->pw_gid : ::getegid())->gr_name;
    }
    void start(const std::string& etcd_settings,
               const std::string& timings = "ttl: 300, retry_timeout: 100") {
        const std::filesystem::path programs =
            std::filesystem::directory_iterator("/usr/lib/postgresql")->path() / "bin";
        const std::string postgres = host_.address + ":" + std::to_string(free_port());
        std::ofstream(dir_ / "patroni.yml")
            << "scope: pg\nname: " << host_.name << "\nrestapi: {listen: " << api_
            << ", connect_address: " << api_ << "}\nbootstrap:\n  dcs: {loop_wait: 1, " << timings
            << "}\n"
               "  initdb: [no-sync]\n  pg_hba: [host all all samenet trust, host replication all "
               "samenet trust]\n"
               "postgresql:\n  listen: "
            << postgres << "\n  connect_address: " << postgres << "\n  data_dir: " << dir_ / "data"
            << "\n  bin_dir: " << programs << "\n  pgpass: " << dir_ / "pgpass"
            << "\n  parameters: {unix_socket_directories: '', fsync: 'off'}\n"
               "  authentication: {superuser: {username: postgres}, replication: {username: r}}\n"
            << etcd_settings << "  password: s3cret\n";
        restart();
    }
    void restart() {
        if (process_.pid() != 0) process_.stop(SIGTERM);
        // It enters its working directory again, and that of the tests may be closed to its user.
        std::vector<std::string> command{"env", "--chdir", dir_, "patroni", dir_ / "patroni.yml"};
        if (::geteuid() == 0)
            command.insert(command.begin(), {"setpriv", std::string("--reuid=") + user,
                                             "--regid=" + group(), "--clear-groups"});
        command.insert_range(command.begin(), host_.enter);
        process_.start(command, dir_ / "patroni.log");
    }
    void power_off() {
        process_.kill();
        const pid_t postgres = std::atoi(text_of(dir_ / "data/postmaster.pid").c_str());
        if (postgres > 0 && ::kill(postgres, SIGQUIT) == 0)
            eventually([&] { return !alive(postgres); });
    }
    // As its REST API answers a load balancer; `role` is primary or replica.
    bool is(const std::string& role) const {
        return run({"curl", "--silent", "--fail", "--max-time", "2", api_ + "/" + role}).status ==
               0;
    }
    Ran control(const std::string& verb) const {
        return run({"patronictl", "--config-file", dir_ / "patroni.yml", verb, "--wait"});
    }
    // It reaches etcd, and holds the leader key, in several more of its cycles.
    bool goes_on_leading() const {
        const std::size_t before = cycles_as_leader();
        return eventually([&] { return cycles_as_leader() >= before + 3; });
    }
    bool has_changed_its_timeline() const {
        return std::filesystem::exists(dir_ / "data/pg_wal/00000002.history");
    }

    std::string log() const { return text_of(dir_ / "patroni.log"); }

  private:
    std::size_t cycles_as_leader() const {
        std::istringstream lines(log());
        std::size_t cycles = 0;
        for (std::string line; std::getline(lines, line);)
            cycles += line.ends_with("the leader with the lock") ? 1U : 0U;
        return cycles;
    }

    static constexpr const char* user = "nobody";

    std::filesystem::path dir_;
    Host host_;
    std::string api_ = host_.address + ":" + std::to_string(free_port());
    Process process_;
};

}  // namespace quorate::e2e
