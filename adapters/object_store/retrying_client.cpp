#include "adapters/object_store/retrying_client.hpp"

#include <chrono>
#include <mutex>
#include <thread>

#include "adapters/object_store/origin.hpp"
#include "adapters/object_store/watchdog.hpp"

namespace quorate::store {
namespace {

constexpr std::chrono::milliseconds first_pause{500};
constexpr int attempts = 7;  // the six pauses between them double, and add up to 31.5 s
// The first limit is short, because a firewall may have dropped a connection that was kept open.
constexpr Patience patience_of_reads{{seconds(10), seconds(60)}, attempts};
// A server may join the parts of an upload before it answers.
constexpr Patience patience_of_writes{{seconds(60), minutes(5)}, attempts};
constexpr std::size_t quotation_max = 300;

// Only the origin is named, because the query of a redirect may hold a signature.
std::string server_of(const http::Request& request) {
    const auto origin = origin_of(request.url);
    return origin ? origin->text() : "the store";
}

}  // namespace

bool is_transient_status(const http::Response& answer) {
    const unsigned status = answer.status;
    if (status == 507) return false;  // A full store stays full until a person makes room.
    return status == 408 || status == 429 || (status >= 500 && status != 501 && status != 505);
}

// What the watcher shows about one request.
class RetryingClient::Notice {
  public:
    ~Notice() {
        if (is_shown_) call_watcher("");
    }
    void show(const std::string& line) {
        is_shown_ = watcher_ != nullptr;
        if (is_shown_) call_watcher(line);
    }

  private:
    static void call_watcher(const std::string& line) {
        static std::mutex mutex;
        const std::scoped_lock lock(mutex);
        watcher_(line);
    }

    bool is_shown_ = false;
};

Result<http::Response> RetryingClient::fetch(const http::Request& request, Span pause_max,
                                             bool is_retry) {
    auto client = clients_.take();
    if (!client) client = std::make_unique<http::TransferClient>();
    // A store that answers each attempt with an error transfers bytes, but makes no progress.
    auto answer = client->fetch(request, pause_max, [is_retry] {
        if (!is_retry) note_store_progress();
    });
    clients_.put_back(std::move(client));
    return answer;
}

Result<http::Response> RetryingClient::send(http::Request request, Download* download,
                                            std::optional<Patience> patience) {
    const bool writes = request.method == "PUT" || request.method == "POST";
    if (!patience) patience = writes ? patience_of_writes : patience_of_reads;
    Notice notice;
    Result<void> given;
    if (download != nullptr)
        request.take = [&](std::string_view bytes) {
            given = download->to(bytes);
            download->offset += bytes.size();
            download->sink_failed = !given;
            return given.has_value();
        };
    std::size_t timeouts = 0;
    for (int attempt = 1;; ++attempt) {
        if (download != nullptr) request.offset = download->offset;
        auto answer = fetch(request, patience->pause_max.at(timeouts), attempt > 1);
        if (!given) return std::unexpected(given.error());
        if (answer && !is_transient_(*answer)) {
            note_store_progress();
            return answer;
        }
        if (download != nullptr && download->offset > request.offset) {
            attempt = 1;
            timeouts = 0;
        }
        if (!answer && answer.error().cause == FailureCause::timed_out) ++timeouts;
        const bool is_last =
            attempt == patience->attempts || timeouts == patience->pause_max.size();
        if (is_last && answer) return answer;
        const std::string why =
            answer ? "HTTP " + std::to_string(answer->status) : quoted_in_line(answer.error().what);
        if (is_last) return unavailable(why + "; " + advice_, server_of(request));
        note_store_retry(why);
        notice.show("attempt " + std::to_string(attempt) + " of " +
                    std::to_string(patience->attempts) + " failed: " + server_of(request) + ": " +
                    why);
        std::this_thread::sleep_for(first_pause * (1 << (attempt - 1)));  // spares a busy server
    }
}

std::string quoted_in_line(std::string_view text) {
    std::string line;
    for (const char c : text) {
        if (line.size() == quotation_max) return line + "...";
        // Other bytes than ASCII could be invalid UTF-8, which a status in JSON cannot hold.
        const auto byte = static_cast<unsigned char>(c);
        if (byte > ' ')
            line += byte < 0x7f ? c : '?';
        else if (!line.empty() && line.back() != ' ')
            line += ' ';
    }
    if (line.ends_with(' ')) line.pop_back();
    return line;
}

}  // namespace quorate::store
