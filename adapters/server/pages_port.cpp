#include "adapters/server/pages_port.hpp"

#include <utility>

#include "adapters/base/address.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/http/client.hpp"
#include "adapters/metrics/metrics.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/generations.hpp"

namespace quorate::servers {
namespace {

constexpr Span page_deadline = seconds(5);     // half of the default timeout of a scrape
constexpr Span wide_port_retry = seconds(30);  // each try closes the connections on loopback
constexpr std::size_t page_threads = 2;        // so that a probe does not wait for a scrape

}  // namespace

// The name is as long as that of the agent's other socket, which is known to fit.
std::filesystem::path pages_socket(const machine::Layout& layout, Ordinal self) {
    return layout.of_replica(self).socket(self).replace_filename(
        "pages-" + std::to_string(self.value) + ".sock");
}

PagesPort::PagesPort(Loop& loop, machine::Layout layout, const LocalServer& server,
                     std::function<void(const std::string&)> warn)
    : loop_(loop),
      layout_(std::move(layout)),
      self_(server.self.replica),
      bind_(server.options.bind),
      port_(Ports(server.options.port_base).pages),
      warn_(std::move(warn)),
      setting_(agent::Choices().metrics_address.host),
      tasks_(loop, page_threads) {
    for (const std::string path : {"/metrics", "/livez", "/readyz", "/startupz", "/status"})
        pages_.try_emplace(path, tasks_, [this, path] { return page_of_agent(path); });
    read_settings();
}

void PagesPort::read_settings() {
    const auto setup = kept_setup(layout_);
    if (!setup || setup->choices.metrics_address.host == setting_) return;
    setting_ = setup->choices.metrics_address.host;
    tries_again_at_ = {};
}

void PagesPort::listen() {
    // Servers that share a machine have the same ports, and differ only in --bind.
    const std::string local = bind_.empty() ? "127.0.0.1" : bind_;
    const std::string& wanted = bind_.empty() ? setting_ : bind_;
    if (server_ && (host_ == wanted || clock::since_boot() < tries_again_at_)) return;
    if (listen_at(wanted)) return complaint_.clear();
    tries_again_at_ = clock::since_boot() + wide_port_retry;
    if (wanted != local) listen_at(local);
}

bool PagesPort::listen_at(const std::string& host) {
    server_.reset();
    auto started = http::Server::start(loop_, with_port(host == "::" ? any_address() : host, port_),
                                       {.answer_later = std::bind_front(&PagesPort::answer, this)});
    if (started) {
        server_ = std::move(*started);
        host_ = host;
    } else if (complaint_.empty()) {
        complaint_ = "cannot serve metrics and probes at " + text_of(started.error()) +
                     "; stop the program that has this port";
        warn_(complaint_);
    }
    return started.has_value();
}

void PagesPort::close() {
    server_.reset();
    tasks_.stop();
}

void PagesPort::answer(const http::Call& call, http::Respond respond) {
    // The status names addresses, paths and the backup's store, and metrics_address does not open
    // those to other machines.
    const std::string caller(call.address);
    const bool is_opened = !is_loopback(setting_) || (bind_.empty() && !is_loopback(host_));
    const bool may_read_status = !is_opened || is_loopback(caller) || caller == bind_;
    const auto page = pages_.find(call.path);
    if (page == pages_.end() || (call.path == "/status" && !may_read_status))
        return respond({404, "available paths: /livez /readyz /startupz /metrics\n"});
    page->second.get(std::move(respond));
}

// Blocks.
http::Page PagesPort::page_of_agent(const std::string& path) const {
    const auto answer = http::fetch(
        {.url = "http://agent" + path, .socket = pages_socket(layout_, self_)}, page_deadline);
    if (answer) return {answer->status, answer->body, answer->header("content-type")};
    if (path != "/metrics") return {503, "the agent does not answer; see quorate status\n"};
    const bool etcd_runs = process::running_process(layout_.etcd_pid(self_)).has_value();
    return {200, metrics::text_without_agent(self_, etcd_runs), metrics::content_type};
}

}  // namespace quorate::servers
