#include "adapters/kube/client.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <mutex>
#include <optional>
#include <sstream>
#include <thread>
#include <vector>

#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::kube {
namespace {

constexpr std::size_t answer_bytes_max = std::size_t{8} << 20;
constexpr long connect_ms_max = 3'000;
constexpr curl_off_t retry_after_s_max = 300;  // a header may name a date that is far away
// A watch is silent for minutes. With Linux's nine probes, the kernel notices within a minute that
// its server is gone.
constexpr long keepalive_idle_s = 30;
constexpr long keepalive_interval_s = 3;

struct Closed {
    void operator()(CURL* handle) const { curl_easy_cleanup(handle); }
};
using Handle = std::unique_ptr<CURL, Closed>;

struct Freed {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using Headers = std::unique_ptr<curl_slist, Freed>;

void add(Headers& headers, const std::string& line) {
    curl_slist* longer = curl_slist_append(headers.get(), line.c_str());
    if (longer == nullptr) return;
    static_cast<void>(headers.release());
    headers.reset(longer);
}

std::optional<std::string> content_of(const std::filesystem::path& path) {
    std::ifstream file(path);
    std::stringstream text;
    text << file.rdbuf();
    if (!file) return std::nullopt;
    std::string content = text.str();
    while (!content.empty() && (content.back() == '\n' || content.back() == ' '))
        content.pop_back();
    return content;
}

std::string path_of(const Resource& resource, bool of_all) {
    const bool core = resource.group.find('/') == std::string::npos;
    std::string path = core ? "/api/" : "/apis/";
    path += resource.group + "/namespaces/" + resource.space + "/" + resource.kind;
    return of_all || resource.name.empty() ? path : path + "/" + resource.name;
}

std::string selecting(const Resource& resource) {
    return "?fieldSelector=metadata.name%3D" + resource.name;
}

std::size_t keep(char* data, std::size_t size, std::size_t count, void* to) {
    auto& text = *static_cast<std::string*>(to);
    if (text.size() + size * count > answer_bytes_max) return 0;
    text.append(data, size * count);
    return size * count;
}

// The lines of a stream: one JSON document per line.
struct Lines {
    std::string rest;
    std::function<void(const std::string&)> on_line;
};
std::size_t split(char* data, std::size_t size, std::size_t count, void* to) {
    auto& lines = *static_cast<Lines*>(to);
    lines.rest.append(data, size * count);
    if (lines.rest.size() > answer_bytes_max) return 0;
    std::size_t begin = 0;
    for (std::size_t end; (end = lines.rest.find('\n', begin)) != std::string::npos;
         begin = end + 1)
        lines.on_line(lines.rest.substr(begin, end - begin));
    lines.rest.erase(0, begin);
    return size * count;
}

int look_for_stop(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<const std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

// As curl_easy_perform, but `stop` ends it at once: an agent has several watches to end before it
// exits. The connection is a new one, and is closed at the end.
CURLcode perform_until(CURL* handle, const std::stop_token& stop) {
    const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi(curl_multi_init(),
                                                                      curl_multi_cleanup);
    if (!multi || curl_multi_add_handle(multi.get(), handle) != CURLM_OK) return CURLE_FAILED_INIT;
    const std::stop_callback wake(stop, [&multi] { curl_multi_wakeup(multi.get()); });
    int running = 0;
    while (!stop.stop_requested() && curl_multi_perform(multi.get(), &running) == CURLM_OK &&
           running > 0)
        if (curl_multi_poll(multi.get(), nullptr, 0, 1'000, nullptr) != CURLM_OK) break;
    int left = 0;
    const CURLMsg* done = curl_multi_info_read(multi.get(), &left);
    const CURLcode code = done != nullptr ? done->data.result : CURLE_ABORTED_BY_CALLBACK;
    curl_multi_remove_handle(multi.get(), handle);
    return code;
}

// Whether the request may have reached the server. Without a connection it did not.
bool may_have_arrived(CURL* handle, CURLcode code) {
    if (code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
        code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION)
        return false;
    curl_off_t before_sending = 0;
    curl_easy_getinfo(handle, CURLINFO_PRETRANSFER_TIME_T, &before_sending);
    return before_sending > 0;
}

// Messages for people quote other programs and are cut, so invalid UTF-8 must not throw.
std::string body_of(const Json& object) {
    return object.dump(-1, ' ', false, Json::error_handler_t::replace);
}

long milliseconds_of(Span span) {
    return static_cast<long>(std::max<std::int64_t>(1, span.us / 1000));
}

}  // namespace

std::string to_text(const Resource& resource) {
    return resource.kind + " " + resource.space + "/" + resource.name;
}

Failure failure_of(const Answer& answer, const Resource& resource) {
    std::string what = "the API server returned " + std::to_string(answer.status);
    if (answer.body.is_object())
        if (const auto words = answer.body.find("message");
            words != answer.body.end() && words->is_string())
            what = words->get<std::string>();
    if (answer.status == 403)
        what +=
            "; grant this permission in the chart's Role (templates/rbac.yaml; for vCluster, "
            "the value rbac.role.extraRules)";
    if (answer.status == 401)
        what +=
            "; the token was rejected: check that the service account still exists; if it was "
            "created again, restart the pods";
    const bool too_much = answer.status == 429;
    const bool broken = answer.status >= 500;
    return {too_much ? FailureKind::unavailable
            : broken ? FailureKind::unknown
                     : FailureKind::refused,
            what, to_text(resource)};
}

struct Client::Connections {
    Access access;
    std::mutex mutex;
    std::vector<Handle> idle;

    Handle take() {
        {
            const std::lock_guard guard(mutex);
            if (!idle.empty()) {
                Handle handle = std::move(idle.back());
                idle.pop_back();
                return handle;
            }
        }
        return Handle(curl_easy_init());
    }
    // Resets the options, which point to buffers of the ended call. The connections stay open.
    void give_back(Handle handle) {
        curl_easy_reset(handle.get());
        const std::lock_guard guard(mutex);
        idle.push_back(std::move(handle));
    }

    struct Call {
        const char* method = "GET";
        std::string path;
        std::string body = {};
        Span deadline;
        const char* content = "application/json";  // of the body
        std::stop_token stop = {};
    };

    // Sets what is the same for all calls. Fails when the token cannot be read.
    Result<Headers> prepare(CURL* handle, const Call& call, char* error) const {
        Headers headers;
        add(headers, "Accept: application/json");
        if (!access.token.empty()) {
            const auto token = content_of(access.token);
            if (!token || token->empty())
                return unavailable("cannot be read, so no request can be sent", access.token);
            add(headers, "Authorization: Bearer " + *token);
        }
        if (!call.body.empty()) add(headers, std::string("Content-Type: ") + call.content);
        curl_easy_setopt(handle, CURLOPT_URL, (access.server + call.path).c_str());
        curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, call.method);
        if (!call.body.empty()) {
            curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE, static_cast<long>(call.body.size()));
            curl_easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, call.body.c_str());
        }
        curl_easy_setopt(handle, CURLOPT_HTTPHEADER, headers.get());
        curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_2TLS);
        curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
        curl_easy_setopt(handle, CURLOPT_NOPROXY,
                         "*");  // ignores the proxy settings of a pod's image
        curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "https,http");
        curl_easy_setopt(handle, CURLOPT_TCP_KEEPALIVE, 1L);
        curl_easy_setopt(handle, CURLOPT_TCP_KEEPIDLE, keepalive_idle_s);
        curl_easy_setopt(handle, CURLOPT_TCP_KEEPINTVL, keepalive_interval_s);
        curl_easy_setopt(handle, CURLOPT_USERAGENT, "quorate");
        curl_easy_setopt(handle, CURLOPT_CAINFO, access.ca.c_str());
        if (!access.certificate.empty()) {
            curl_easy_setopt(handle, CURLOPT_SSLCERT, access.certificate.c_str());
            curl_easy_setopt(handle, CURLOPT_SSLKEY, access.key.c_str());
        }
        curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, error);
        const long wait = milliseconds_of(call.deadline);
        curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, wait);
        curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, std::min(wait, connect_ms_max));
        return headers;
    }

    Result<Answer> ended(CURL* handle, CURLcode code, const Call& call, const char* error,
                         const std::string& text) const {
        const std::string where = std::string(call.method) + " " + access.server + call.path;
        if (code != CURLE_OK) {
            const std::string what = *error != '\0' ? error : curl_easy_strerror(code);
            const bool changes = std::string_view(call.method) != "GET";
            if (changes && may_have_arrived(handle, code)) return unknown(what, where);
            return unavailable(what, where);
        }
        long status = 0;
        curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
        curl_off_t retry_after_s = 0;
        curl_easy_getinfo(handle, CURLINFO_RETRY_AFTER, &retry_after_s);
        Answer answer{static_cast<int>(status), parse_json(text),
                      seconds(std::min(retry_after_s, retry_after_s_max))};
        if (answer.body.is_discarded() && answer.ok())
            return unknown("the response is not JSON", where);
        return answer;
    }

    Result<Answer> call(Call call) {
        const Instant until = clock::since_boot() + call.deadline;
        for (;;) {
            auto answer = call_once(call);
            const Instant again = clock::since_boot() + (answer ? answer->retry_after : Span{});
            if (!answer || answer->status != 429 || answer->retry_after == Span{} || again >= until)
                return answer;
            if (call.stop.stop_requested()) return answer;
            const std::chrono::microseconds asked_for(answer->retry_after.us);
            std::this_thread::sleep_for(asked_for);  // the server asked for this pause
            call.deadline = until - again;
        }
    }

    Result<Answer> call_once(const Call& call) {
        Handle handle = take();
        char error[CURL_ERROR_SIZE] = "";
        auto headers = QUORATE_TRY(prepare(handle.get(), call, error));
        std::string text;
        curl_easy_setopt(handle.get(), CURLOPT_WRITEFUNCTION, keep);
        curl_easy_setopt(handle.get(), CURLOPT_WRITEDATA, &text);
        curl_easy_setopt(handle.get(), CURLOPT_NOPROGRESS, 0L);
        curl_easy_setopt(handle.get(), CURLOPT_XFERINFOFUNCTION, look_for_stop);
        curl_easy_setopt(handle.get(), CURLOPT_XFERINFODATA, &call.stop);
        const CURLcode code = curl_easy_perform(handle.get());
        auto answer = ended(handle.get(), code, call, error, text);
        // A connection that hangs is not used again.
        if (code == CURLE_OK) give_back(std::move(handle));
        return answer;
    }
};

Client::Client(std::unique_ptr<Connections> connections) : connections_(std::move(connections)) {}
Client::~Client() = default;

Result<std::unique_ptr<Client>> Client::create(Access access) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) return refused(curl_easy_strerror(ready), "libcurl");
    if (!content_of(access.ca)) return refused("cannot be read", access.ca);
    auto connections = std::make_unique<Connections>();
    connections->access = std::move(access);
    return std::unique_ptr<Client>(new Client(std::move(connections)));
}

const Access& Client::access() const { return connections_->access; }

Result<Answer> Client::get(const Resource& resource, Read read, Span deadline) const {
    const std::string query = read == Read::cached ? "?resourceVersion=0" : "";
    return connections_->call({"GET", path_of(resource, false) + query, {}, deadline});
}

Result<Answer> Client::list(const Resource& resource, Span deadline, std::stop_token stop) const {
    return connections_->call({.path = path_of(resource, true) + selecting(resource),
                               .deadline = deadline,
                               .stop = std::move(stop)});
}

Result<Answer> Client::create(const Resource& resource, const Json& object, Span deadline) const {
    return connections_->call({"POST", path_of(resource, true), body_of(object), deadline});
}

Result<Answer> Client::replace(const Resource& resource, const Json& object, Span deadline) const {
    return connections_->call({"PUT", path_of(resource, false), body_of(object), deadline});
}

Result<Answer> Client::patch_status(const Resource& resource, const Json& patch,
                                    Span deadline) const {
    return connections_->call({"PATCH", path_of(resource, false) + "/status", body_of(patch),
                               deadline, "application/strategic-merge-patch+json"});
}

Result<Json> Client::read_pod(const std::string& space, const std::string& name,
                              Span deadline) const {
    const Resource pod{"v1", "pods", space, name};
    const Answer answer = QUORATE_TRY(patch_status(pod, Json::object(), deadline));
    if (answer.status == 404) return Json();
    if (!answer.ok()) return std::unexpected(failure_of(answer, pod));
    return answer.body;
}

Result<Answer> Client::remove(const Resource& resource, Span deadline) const {
    return connections_->call({"DELETE", path_of(resource, false), {}, deadline});
}

namespace {

Answer refusal_of(const Json& status) {
    const std::int64_t code = number_field(status, "/code");
    return {code == 0 ? 500 : static_cast<int>(code), status, {}};
}

std::optional<Event> event_of(const std::string& type) {
    if (type == "ADDED") return Event::added;
    if (type == "MODIFIED") return Event::modified;
    if (type == "DELETED") return Event::deleted;
    if (type == "BOOKMARK") return Event::bookmark;
    return std::nullopt;
}

}  // namespace

Result<Answer> Client::watch(const Resource& resource, const std::string& resource_version,
                             Span length, const std::stop_token& stop,
                             const std::function<void(Event, const Json&)>& on_change) const {
    Connections::Call call;
    call.path = path_of(resource, true) + selecting(resource) +
                "&watch=1&allowWatchBookmarks=true&resourceVersion=" + resource_version +
                "&timeoutSeconds=" + std::to_string(length.us / 1'000'000);
    call.deadline = length + seconds(10);
    const Handle handle(curl_easy_init());
    char error[CURL_ERROR_SIZE] = "";
    auto headers = QUORATE_TRY(connections_->prepare(handle.get(), call, error));

    std::optional<Answer> refusal;  // in the stream, or as a plain answer
    Lines lines{{}, [&](const std::string& line) {
                    Json json = parse_json(line);
                    if (!json.is_object() || refusal) return;
                    if (text_field(json, "/kind") == "Status") {
                        refusal = refusal_of(json);
                        return;
                    }
                    const auto event = event_of(text_field(json, "/type"));
                    const Json& object = field(json, "/object");
                    if (event && object.is_object())
                        on_change(*event, object);
                    else
                        refusal = refusal_of(object);
                }};
    curl_easy_setopt(handle.get(), CURLOPT_WRITEFUNCTION, split);
    curl_easy_setopt(handle.get(), CURLOPT_WRITEDATA, &lines);
    const CURLcode code = perform_until(handle.get(), stop);
    if (stop.stop_requested()) return Answer{200, {}, {}};
    if (!lines.rest.empty() && !refusal) lines.on_line(lines.rest);
    if (refusal) return std::move(*refusal);
    return connections_->ended(handle.get(), code, call, error, "{}");
}

}  // namespace quorate::kube
