#include "adapters/http/client.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "adapters/base/system_ca.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/s3_signature.hpp"
#include "adapters/http/transfer_client.hpp"

namespace quorate::http {
namespace {

constexpr std::size_t headers_max = 256;  // in one answer; further ones are ignored
// A firewall that drops packets would otherwise take up the whole deadline of a long transfer.
constexpr long connect_ms_max = 15'000;

std::string in_lower_case(std::string_view name) {
    std::string lower;
    for (const char c : name)
        lower += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return lower;
}

struct Freed {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using Headers = std::unique_ptr<curl_slist, Freed>;

// Resets the handle for the next request. Only its connection is kept.
struct ResetAtEnd {
    CURL* handle;
    ~ResetAtEnd() { curl_easy_reset(handle); }
};

long status_of(CURL* handle) {
    long status = 0;
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

struct Receiving {
    CURL* handle;
    const Request& request;
    std::string& body;
    std::uint64_t unwanted;  // bytes still to drop if the server has ignored the range
};

// Any number but `size` ends the transfer.
std::size_t receive(char* data, std::size_t, std::size_t size, void* by) {
    auto& [handle, request, body, unwanted] = *static_cast<Receiving*>(by);
    if (const long status = status_of(handle); request.take && status / 100 == 2) {
        const std::size_t dropped = status == 206 ? 0 : std::min<std::uint64_t>(unwanted, size);
        unwanted -= dropped;
        return dropped == size || request.take({data + dropped, size - dropped}) ? size : 0;
    }
    if (body.size() + size > request.body_max) return 0;
    body.append(data, size);
    return size;
}

Headers list_of(const std::vector<std::string>& lines) {
    Headers headers;
    for (const std::string& line : lines)
        headers.reset(curl_slist_append(headers.release(), line.c_str()));
    return headers;
}

void identify(CURL* handle, const ClientFiles& files) {
    curl_easy_setopt(handle, CURLOPT_CAINFO, files.ca.c_str());
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
    if (!files.cert.empty()) {
        curl_easy_setopt(handle, CURLOPT_SSLCERT, files.cert.c_str());
        curl_easy_setopt(handle, CURLOPT_SSLKEY, files.key.c_str());
    }
}

CURLcode secure(CURL*, void* context, void* by) {
    (*static_cast<const std::function<void(ssl_ctx_st*)>*>(by))(static_cast<ssl_ctx_st*>(context));
    return CURLE_OK;
}

// False: this libcurl uses another TLS library.
bool leave_tls_to(CURL* handle, const std::function<void(ssl_ctx_st*)>& by) {
    curl_easy_setopt(handle, CURLOPT_CAINFO, nullptr);
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
    curl_easy_setopt(handle, CURLOPT_SSL_VERIFYHOST, 0L);
    return curl_easy_setopt(handle, CURLOPT_SSL_CTX_FUNCTION, secure) == CURLE_OK &&
           curl_easy_setopt(handle, CURLOPT_SSL_CTX_DATA, &by) == CURLE_OK;
}

// Empty: the URL has no such part, or is invalid, which its transfer then reports.
std::string part_of(const std::string& url, CURLUPart part) {
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
    char* text = nullptr;
    if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
        curl_url_get(parsed.get(), part, &text, CURLU_NO_DEFAULT_PORT) != CURLUE_OK)
        return "";
    const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);
    return text;
}

// libcurl parses the URL, so that the signature covers what libcurl sends.
std::vector<std::string> signed_headers(const Request& request, const S3Key& key) {
    const std::string port = part_of(request.url, CURLUPART_PORT);
    return with_s3_signature(
        {.method = request.method,
         .host = part_of(request.url, CURLUPART_HOST) + (port.empty() ? "" : ":" + port),
         .path = part_of(request.url, CURLUPART_PATH),
         .query = part_of(request.url, CURLUPART_QUERY),
         .headers = request.headers},
        key, clock::wall());
}

struct PeerCheck {
    const Request& request;
    int connection = -1;
    Result<void> result = {};
};

int note_connection(void* by, curl_socket_t connection, curlsocktype) {
    static_cast<PeerCheck*>(by)->connection = connection;
    return CURL_SOCKOPT_OK;
}

int run_check(void* by, char*, char*, int, int) {
    auto& [request, connection, result] = *static_cast<PeerCheck*>(by);
    if (connection >= 0) result = request.check_peer(connection);
    return result ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

void check_before_sending(CURL* handle, PeerCheck& check) {
    curl_easy_setopt(handle, CURLOPT_SOCKOPTFUNCTION, note_connection);
    curl_easy_setopt(handle, CURLOPT_SOCKOPTDATA, &check);
    curl_easy_setopt(handle, CURLOPT_PREREQFUNCTION, run_check);
    curl_easy_setopt(handle, CURLOPT_PREREQDATA, &check);
}

void limit(CURL* handle, const Request& request, Span deadline) {
    const auto ms = static_cast<long>(std::max<std::int64_t>(deadline.us / 1000, 1));
    curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, std::min(ms, connect_ms_max));
    if (!request.take) {
        curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, ms);
        return;
    }
    curl_easy_setopt(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);  // bytes a second
    curl_easy_setopt(handle, CURLOPT_LOW_SPEED_TIME, std::max(ms / 1000, 1L));
}

struct PauseLimit {
    Span pause_max;
    const std::function<void()>& on_progress;
    Instant progress_at = clock::since_boot();
    curl_off_t transferred = 0;  // bytes, in both directions
};

// libcurl calls this at least once a second. Any result but 0 ends the transfer.
int check_pause(void* by, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
    auto& [pause_max, on_progress, progress_at, transferred] = *static_cast<PauseLimit*>(by);
    const Instant now = clock::since_boot();
    if (std::exchange(transferred, received + sent) != received + sent) {
        progress_at = now;
        on_progress();
    }
    return now - progress_at >= pause_max ? 1 : 0;
}

std::string why(CURLcode code, const char* details, const Request& request) {
    if (code == CURLE_OPERATION_TIMEDOUT) return "the request timed out";
    if (code == CURLE_WRITE_ERROR)
        return "the response is larger than " + std::to_string(request.body_max >> 20) + " MiB";
    return *details != '\0' ? details : curl_easy_strerror(code);
}

// `deadline`: nullopt if the caller has set other limits on the handle.
Result<Response> perform_request(CURL* raw, const Request& request, std::optional<Span> deadline) {
    const Headers headers =
        list_of(request.s3 ? signed_headers(request, *request.s3) : request.headers);
    const Headers route = list_of({"::" + request.connect_to});
    Response response;
    char details[CURL_ERROR_SIZE] = "";
    const ResetAtEnd reset{raw};
    curl_easy_setopt(raw, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(raw, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(raw, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(raw, CURLOPT_HTTPHEADER, headers.get());
    if (!request.body.empty()) {
        curl_easy_setopt(raw, CURLOPT_POSTFIELDS, request.body.data());
        curl_easy_setopt(raw, CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
    }
    curl_easy_setopt(raw, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    if (request.method == "HEAD") curl_easy_setopt(raw, CURLOPT_NOBODY, 1L);
    if (request.offset > 0)
        curl_easy_setopt(raw, CURLOPT_RANGE, (std::to_string(request.offset) + "-").c_str());
    if (!request.socket.empty())
        curl_easy_setopt(raw, CURLOPT_UNIX_SOCKET_PATH, request.socket.c_str());
    PeerCheck check{request};
    if (request.check_peer) check_before_sending(raw, check);
    if (!request.connect_to.empty()) curl_easy_setopt(raw, CURLOPT_CONNECT_TO, route.get());
    curl_easy_setopt(raw, CURLOPT_CAINFO, system_ca_file());
    if (request.tls) identify(raw, *request.tls);
    if (request.secure && !leave_tls_to(raw, request.secure))
        return refused("needs libcurl built with OpenSSL", request.url);
    if (!request.ca.empty()) curl_easy_setopt(raw, CURLOPT_CAINFO, request.ca.c_str());
    if (!request.proxy.url.empty()) {
        curl_easy_setopt(raw, CURLOPT_PROXY, request.proxy.url.c_str());
        curl_easy_setopt(raw, CURLOPT_NOPROXY, request.proxy.exceptions.c_str());
    } else if (!request.through_proxy) {
        curl_easy_setopt(raw, CURLOPT_NOPROXY, "*");
    }
    curl_easy_setopt(raw, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(raw, CURLOPT_DNS_CACHE_TIMEOUT, 0L);  // a pod comes back with another address
    if (deadline) limit(raw, request, *deadline);
    curl_easy_setopt(raw, CURLOPT_ERRORBUFFER, details);
    Receiving receiving{raw, request, response.body, request.offset};
    curl_easy_setopt(raw, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(raw, CURLOPT_WRITEDATA, &receiving);
    if (const CURLcode code = curl_easy_perform(raw); code != CURLE_OK) {
        QUORATE_TRY(check.result);
        curl_off_t connected = 0;  // when, in microseconds; 0: never
        curl_easy_getinfo(raw, CURLINFO_PRETRANSFER_TIME_T, &connected);
        if (connected == 0) return unavailable(why(code, details, request), request.url);
        return unknown(why(code, details, request), request.url);
    }
    response.status = static_cast<unsigned>(status_of(raw));
    curl_header* header = nullptr;
    for (std::size_t count = 0; count < headers_max; ++count) {
        header = curl_easy_nextheader(raw, CURLH_HEADER, -1, header);
        if (header == nullptr) break;
        response.headers.emplace(in_lower_case(header->name), header->value);
    }
    return response;
}

}  // namespace

std::string Response::header(std::string_view name) const {
    const auto found = headers.find(in_lower_case(name));
    return found == headers.end() ? "" : found->second;
}

void Client::Closed::operator()(void* handle) const { curl_easy_cleanup(handle); }

Client::Client() : handle_(curl_easy_init()) {}

Result<Response> fetch(const Request& request, Span deadline) {
    return Client().fetch(request, deadline);
}

Result<Response> Client::fetch(const Request& request, Span deadline) {
    return perform_request(handle_.get(), request, deadline);
}

TransferClient::TransferClient() : handle_(curl_easy_init(), curl_easy_cleanup) {}

Result<Response> TransferClient::fetch(const Request& request, Span pause_max,
                                       const std::function<void()>& on_progress) {
    PauseLimit pauses{pause_max, on_progress};
    CURL* const raw = handle_.get();
    curl_easy_setopt(raw, CURLOPT_CONNECTTIMEOUT_MS, connect_ms_max);
    curl_easy_setopt(raw, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(raw, CURLOPT_XFERINFOFUNCTION, check_pause);
    curl_easy_setopt(raw, CURLOPT_XFERINFODATA, &pauses);
    auto response = perform_request(raw, request, std::nullopt);
    if (response || clock::since_boot() - pauses.progress_at < pause_max) return response;
    return failure_of(FailureCause::timed_out,
                      {response.error().kind, "the request timed out", request.url});
}

Result<std::string> get(const Address& address, Span deadline) {
    const std::string where = address.host + ":" + std::to_string(address.port);
    auto response = fetch({"http://" + where + address.path}, deadline);
    if (!response) return unavailable(response.error().what, where);
    if (response->status != 200)
        return unavailable("returned HTTP " + std::to_string(response->status), where);
    return std::move(response->body);
}

}  // namespace quorate::http
