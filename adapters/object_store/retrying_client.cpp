#include "adapters/object_store/retrying_client.hpp"

#include <chrono>
#include <thread>

#include "adapters/object_store/origin.hpp"

namespace quorate::store {
namespace {

constexpr Span request_deadline = minutes(5);  // for one part over a slow line
constexpr Span download_pause_max = seconds(60);
constexpr std::chrono::milliseconds first_pause{500};
constexpr int attempts = 7;  // the six pauses between them double, and add up to 31.5 s
constexpr std::size_t quotation_max = 300;

// Only the origin is named, because the query of a redirect may hold a signature.
std::string server_of(const http::Request& request) {
    const auto origin = origin_of(request.url);
    return origin ? origin->text() : "the store";
}

}  // namespace

bool is_transient_status(const http::Response& answer) {
    const unsigned status = answer.status;
    return status == 408 || status == 429 || (status >= 500 && status != 501 && status != 505);
}

// What the watcher shows about one request.
class RetryingClient::Notice {
  public:
    ~Notice() {
        if (is_shown_) watcher_("");
    }
    void show(const std::string& line) {
        is_shown_ = watcher_ != nullptr;
        if (is_shown_) watcher_(line);
    }

  private:
    bool is_shown_ = false;
};

Result<http::Response> RetryingClient::send(http::Request request, Download* download) {
    Notice notice;
    Result<void> given;
    if (download != nullptr)
        request.take = [&](std::string_view bytes) {
            given = download->to(bytes);
            download->offset += bytes.size();
            download->sink_failed = !given;
            return given.has_value();
        };
    for (int attempt = 1;; ++attempt) {
        if (download != nullptr) request.offset = download->offset;
        auto answer = client_.fetch(request, download ? download_pause_max : request_deadline);
        if (!given) return std::unexpected(given.error());
        if (answer && !is_transient_(*answer)) return answer;
        if (download != nullptr && download->offset > request.offset) attempt = 1;
        if (attempt == attempts && answer) return answer;
        const std::string why =
            answer ? "HTTP " + std::to_string(answer->status) : quoted_in_line(answer.error().what);
        if (attempt == attempts) return unavailable(why + "; " + advice_, server_of(request));
        notice.show("attempt " + std::to_string(attempt) + " of " + std::to_string(attempts) +
                    " failed: " + server_of(request) + ": " + why);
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
