// The port of a server for metrics and probes. The agent makes the pages, and serves them on a unix
// socket. The server holds the port, so that a scrape is answered also while no agent runs, and so
// that the setting metrics_address restarts nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "adapters/http/shared_page.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/server/peers/local_files.hpp"

namespace quorate::servers {

// Where the agent serves its pages.
std::filesystem::path pages_socket(const machine::Layout& layout, Ordinal self);

class PagesPort {
  public:
    PagesPort(Loop& loop, machine::Layout layout, const LocalServer& server,
              std::function<void(const std::string&)> warn);

    void read_settings();  // after they have changed
    // Call it every second. It opens the port, or moves it to the address of the settings.
    void listen();
    void close();

  private:
    bool listen_at(const std::string& host);
    void answer(const http::Call& call, http::Respond respond);
    http::Page page_of_agent(const std::string& path) const;

    Loop& loop_;
    const machine::Layout layout_;
    const Ordinal self_;
    const std::string bind_;  // of --bind; empty: not given
    const std::uint16_t port_;
    const std::function<void(const std::string&)> warn_;
    std::string setting_;    // metrics_address
    std::string host_;       // where `server_` listens
    std::string complaint_;  // the last warning
    Instant tries_again_at_;
    std::map<std::string, http::SharedPage, std::less<>> pages_;  // by path
    Tasks tasks_;
    std::unique_ptr<http::Server> server_;
};

}  // namespace quorate::servers
