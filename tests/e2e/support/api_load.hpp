// Creates, updates and deletes ConfigMaps through the API server, and remembers the answers.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <nlohmann/json.hpp>
#include <thread>

#include "adapters/clock/clock.hpp"
#include "tests/e2e/support/control_plane.hpp"

namespace quorate::e2e {

class ApiLoad {
    using Json = nlohmann::json;

  public:
    explicit ApiLoad(const ControlPlane& control_plane)
        : control_plane_(control_plane), thread_([this] { write(); }) {}
    ~ApiLoad() { stop(); }

    bool goes_on() const {
        const int enough = count_ + 20;
        return eventually([&] { return count_ >= enough; });
    }
    void stop() {
        stopping_ = true;
        if (thread_.joinable()) thread_.join();
    }

    // The rest only after `stop`. The last acknowledgement before an outage, and the next one.
    std::pair<Instant, Instant> around(Instant outage) const {
        const auto next = acknowledged_.upper_bound(outage);
        return {std::prev(next)->second, next->second};
    }
    void expect_every_object_as_acknowledged() const {
        // Until its watch cache is filled, an API server refuses lists without a limit.
        const Ran listed =
            control_plane_.kubectl({"get", "--raw", path + std::string("?limit=1000000")});
        ASSERT_EQ(listed.status, 0) << listed.err;
        const Json list = Json::parse(listed.out);
        std::map<std::string, Json> found;
        for (const Json& object : list.at("items"))
            found[object["metadata"]["name"]] = essence(object);
        for (const auto& [name, object] : expected_)
            ASSERT_EQ(found[name], object) << name;
    }

  private:
    static constexpr const char* path = "/api/v1/namespaces/default/configmaps/";

    // With uid and resourceVersion. The items of a list lack only their kind.
    static Json essence(const Json& object) { return {object["metadata"], object["data"]}; }

    void write() {
        for (int number = 0; !stopping_; ++number) {
            const std::string name = "load-" + std::to_string(number);
            if (send("POST", name) && send("PUT", name) && number % 2 == 0) send("DELETE", name);
        }
    }
    bool send(const std::string& method, const std::string& name) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));  // the rate of the load
        http::Request request = control_plane_.request(path + (method == "POST" ? "" : name));
        request.method = method;
        if (method != "DELETE")
            request.body = Json{{"metadata", {{"name", name}}}, {"data", {{"by", method}}}}.dump();
        expected_.erase(name);  // without an acknowledgement either state is right
        const Instant sent = clock::since_boot();
        const auto answer = client_.fetch(request, seconds(30));
        if (!answer || answer->status / 100 != 2) return false;
        acknowledged_[sent] = clock::since_boot();
        expected_[name] = method == "DELETE" ? Json() : essence(Json::parse(answer->body));
        ++count_;
        return true;
    }

    const ControlPlane& control_plane_;
    http::Client client_;
    std::map<std::string, Json> expected_;     // null: deleted
    std::map<Instant, Instant> acknowledged_;  // by the time of the request
    std::atomic<int> count_ = 0;
    std::atomic<bool> stopping_ = false;
    std::thread thread_;
};

}  // namespace quorate::e2e
