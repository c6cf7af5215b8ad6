// `policy` and `resize` are killed at random moments. Another terminal then sees that in `status`,
// and continues with the command that it names, while a client writes.
#include <random>
#include <thread>

#include "adapters/json/field.hpp"
#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/seed.hpp"

namespace quorate::kube_e2e {
namespace {

struct LongKilledChanges : Lifecycle {
    Json statefulset() { return object({"apps/v1", "statefulsets", cluster().space(), "q"}); }
    bool has_note() {
        const Json service = object({"v1", "services", cluster().space(), "q-headless"});
        return !field(service, "/metadata/annotations/quorate~1unfinished-change").is_null();
    }

    // Nothing is changed before the note is written, so the random time begins there.
    void start_and_kill(const Words& words) {
        Process command(cluster().plugin(words), dir / "log");
        eventually([&] { return has_note() || command.ended(); }, std::chrono::milliseconds(20));
        std::this_thread::sleep_for(std::chrono::milliseconds(random() % 1500));
    }

    // The command that status names; empty: it shows no unfinished change.
    Words command_to_continue() {
        const Ran ran = run(cluster().plugin({"status", "--output", "json"}));
        EXPECT_EQ(ran.status, 0) << ran.err;
        const Json picture = Json::parse(ran.out, nullptr, false);
        for (const Json& problem : field(picture, "/status/problems"))
            if (text_field(problem, "/what").find("has begun and not finished") !=
                std::string::npos) {
                const Words words = problem.at("command");
                return {words.begin() + 2, words.end() - 2};  // plugin() adds those
            }
        return {};
    }

    std::string must_plugin(const Words& words) {
        const Ran ran = run(cluster().plugin(words));
        EXPECT_EQ(ran.status, 0) << ran.out << ran.err;
        return ran.out;
    }
    // Without a plan in `output`, only `words`.
    static Words with_token(Words words, const std::string& output) {
        const std::size_t at = output.find("--approve ");
        if (at != std::string::npos)
            words.insert(words.end(), {"--approve", output.substr(at + 10, 12)});
        return words;
    }
    void await_settled_statefulset() {
        must_plugin({"wait", "--for", "steady", "--timeout", "3m"});
        cluster().await("the controller's status", [&] {
            return number_field(statefulset(), "/status/availableReplicas") == 3;
        });
    }

    TempDir dir;
    std::mt19937 random{test::seed()};
};

TEST_F(LongKilledChanges, APolicyIsContinuedFromStatus) {
    form();
    const std::string uid = cluster().pod_uid(0);
    for (int round = 0; round < 20 && !HasFailure(); ++round) {
        const Words policy{"policy", round % 2 == 0 ? "ordered" : "parallel"};
        start_and_kill(with_token(policy, must_plugin(policy)));
        EXPECT_TRUE(writer().goes_on(3));
        if (const Words next = command_to_continue(); !next.empty())
            if (const Words apply = with_token(next, must_plugin(next)); apply != next)
                must_plugin(apply);
        EXPECT_FALSE(has_note());
        EXPECT_EQ(text_field(statefulset(), "/spec/podManagementPolicy"),
                  round % 2 == 0 ? "OrderedReady" : "Parallel");
        await_settled_statefulset();
    }
    EXPECT_EQ(cluster().pod_uid(0), uid);
}

TEST_F(LongKilledChanges, AResizeIsContinuedFromStatus) {
    form();
    for (int gibibytes = 6; gibibytes < 9 && !HasFailure(); ++gibibytes) {
        const std::string size = std::to_string(gibibytes) + "Gi";
        start_and_kill({"resize", "--storage", size});
        EXPECT_TRUE(writer().goes_on(3));
        if (const Words next = command_to_continue(); !next.empty()) must_plugin(next);
        await_settled_statefulset();
        EXPECT_FALSE(has_note());
        for (const int i : {0, 1, 2})
            EXPECT_NE(cluster().pod(i)["spec"].dump().find('"' + size + '"'), std::string::npos);
    }
}

}  // namespace
}  // namespace quorate::kube_e2e
