// A new cluster of two servers on loopback addresses, without agents and etcd. Each takes part in
// the agreement on a thread of this program.
#pragma once

#include <signal.h>

#include <array>
#include <atomic>
#include <stdexcept>
#include <thread>

#include "adapters/machine/sockets.hpp"
#include "adapters/server/door.hpp"
#include "adapters/server/joining.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::test {

class TwoServers {
  public:
    // A founding listens for seconds, so each cluster is a copy of the first.
    TwoServers() {
        static const TwoServers first(Founding{});
        std::filesystem::copy(first.dir_.path(), dir_.path(),
                              std::filesystem::copy_options::recursive |
                                  std::filesystem::copy_options::copy_symlinks);
        for (const Ordinal replica : {Ordinal{0}, Ordinal{1}})
            running_[replica.value].emplace(layout(replica));
        for (std::optional<Running>& server : running_)
            server->await_state();
    }

    machine::Layout layout(Ordinal replica) const {
        return machine::Layout(dir_ / std::to_string(replica.value));
    }

  private:
    template <class Value>
    static Value need(Result<Value> result) {
        if (!result) throw std::runtime_error(text_of(result.error()));
        if constexpr (!std::is_void_v<Value>) return std::move(*result);
    }
    static void ignore(const std::string&) {}

    class Running {
      public:
        explicit Running(const machine::Layout& layout)
            : layout_(layout),
              local_(need(servers::read_local_server(layout))),
              replication_(loop_, layout, local_, "test",
                           {[this] { changed(); }, [](server::Command) {}, ignore}),
              door_(loop_, layout, local_, replication_, {[] { return false; }, ignore}) {
            need(machine::ensure_socket_directory(layout));
            need(door_.open());
            need(replication_.start());
            thread_ = std::thread([this] { loop_.run(); });
        }
        ~Running() {
            loop_.stop();
            thread_.join();
            door_.close();
            replication_.stop();
            std::filesystem::remove(layout_.server_socket());
        }

        // A server refuses requests until a majority has answered it.
        void await_state() const { knows_state_.wait(false); }

      private:
        void changed() {
            knows_state_ = replication_.state() != nullptr;
            knows_state_.notify_all();
        }

        std::atomic<bool> knows_state_ = false;
        const machine::Layout layout_;
        const servers::LocalServer local_;
        Loop loop_;
        servers::Replication replication_;
        servers::Door door_;
        std::thread thread_;
    };

    struct Founding {};
    explicit TwoServers(Founding) {
        ::signal(SIGPIPE, SIG_IGN);
        // The port is this program's alone, and so are the addresses that are made from it.
        const std::uint16_t port = free_port();
        const std::string network =
            "127." + std::to_string(port / 256) + "." + std::to_string(port % 256) + ".";
        servers::ServerStart start{};
        start.token = servers::Token{"the-token-of-this-test"};
        start.patience = minutes(1);
        start.given.port_base = port;
        start.given.name = start.given.bind = network + "1";
        start.founds = true;
        need(become_server(layout(Ordinal{0}), start, ignore));

        const Running founder(layout(Ordinal{0}));
        start.given.doors = {servers::url_of(start.given.bind, servers::Ports(port).door)};
        start.given.name = start.given.bind = network + "2";
        start.founds = false;
        need(become_server(layout(Ordinal{1}), start, ignore));
    }

    TempDir dir_;
    std::array<std::optional<Running>, 2> running_;
};

}  // namespace quorate::test
