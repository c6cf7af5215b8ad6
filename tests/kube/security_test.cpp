// What a pod may do, and which data it reveals.
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>
#include <sstream>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace fs = std::filesystem;
namespace {

struct Security : Lifecycle {};

TEST_F(Security, PodsRunUnderTheRestrictedProfile) {
    const std::string profile = "pod-security.kubernetes.io/";
    form({.replicas = 1,
          .labels = {profile + "enforce=restricted", profile + "enforce-version=latest"}});
    // The profile is enforced: it refuses a pod that is not restricted.
    const Ran refused =
        cluster().kubectl({"run", "loose", "--image=localhost/quorate:0.2.0", "--restart=Never"});
    EXPECT_NE(refused.status, 0) << refused.out;
    EXPECT_NE(refused.err.find("PodSecurity"), std::string::npos) << refused.err;
}

// Alert QuorateCertificateExpires of the chart uses this metric, 30 days before the end.
TEST_F(Security, WhenEachCertificateEndsIsAMetricOfItsPod) {
    form({.replicas = 1});
    const std::string metrics = page("http://" + cluster().pod_address(0) + ":2381/metrics");
    const double alert = static_cast<double>(std::time(nullptr)) + 30 * 86'400;
    for (const char* name : {"ca", "peer", "client", "agent-0"}) {
        const std::string series = "quorate_certificate_expires_timestamp_seconds{certificate=\"" +
                                   std::string(name) + "\",replica=\"0\"} ";
        const std::size_t at = metrics.find(series);
        ASSERT_NE(at, std::string::npos) << name << "\n" << metrics;
        EXPECT_GT(std::stod(metrics.substr(at + series.size())), alert) << name;
    }
}

// The lines of a PEM file, which would appear if it was printed.
Words lines_of(const std::string& pem) {
    Words lines;
    std::istringstream text(pem);
    for (std::string line; std::getline(text, line);)
        if (line.size() > 20 && !line.starts_with("-----")) lines.push_back(line);
    return lines;
}

// Includes a whole repair, so that everything that can be logged is logged.
TEST_F(Security, NoSecretIsInLogsStatusRecordEventsOrJournal) {
    form();
    const std::string id = cluster().member_id(2);
    cluster().delete_pod_and_claim(2);
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    Words secrets;
    for (const int i : {0, 1, 2})
        for (const auto& entry : fs::recursive_directory_iterator(cluster().volume(i) / "pki"))
            if (entry.path().extension() == ".key")
                for (const std::string& line : lines_of(text_of(entry.path())))
                    secrets.push_back(line);
    ASSERT_GT(secrets.size(), 9U) << "the keys of three replicas";
    // The kubelet's copy of the token with which the pod authenticates to the API server.
    for (const int i : {0, 1, 2}) {
        const std::string pid = lab({"container-pid", cluster().space() + "/q-" + std::to_string(i),
                                     cluster().node_of(i), "quorate"});
        const std::string token =
            text_of("/proc/" + std::to_string(std::stoi(pid)) +
                    "/root/var/run/secrets/kubernetes.io/serviceaccount/token");
        ASSERT_GT(token.size(), 100U);
        // The part after the header, which is the same in all tokens.
        secrets.push_back(token.substr(token.find('.') + 1, 60));
    }
    std::vector<std::pair<std::string, std::string>> outputs;
    outputs.emplace_back(
        "the objects",
        cluster().must_kubectl({"get", "configmaps,leases,events,pods", "--output", "json"}));
    for (const int i : {0, 1, 2}) {
        const std::string name = "q-" + std::to_string(i);
        const std::string pages = "http://" + cluster().pod_address(i) + ":2381/";
        outputs.emplace_back("the log of " + name, cluster().logs(i));
        outputs.emplace_back("etcd's log of " + name,
                             text_of(cluster().volume(i) / "log" / "etcd.log"));
        for (const char* page_name : {"status", "metrics", "readyz"})
            outputs.emplace_back(page_name + (" of " + name), page(pages + page_name));
        std::string journal = cluster().replay_output(i);
        for (const auto& entry : fs::recursive_directory_iterator(cluster().volume(i) / "journal"))
            if (entry.is_regular_file()) journal += text_of(entry.path());
        outputs.emplace_back("the journal of " + name, journal);
    }
    for (const auto& [what, text] : outputs) {
        EXPECT_FALSE(text.empty()) << what;
        for (const std::string& secret : secrets)
            EXPECT_EQ(text.find(secret), std::string::npos) << what;
    }
}

struct Rights : Lifecycle {
    struct Right {
        std::string group;
        std::string resource;
        std::string verb;
    };
    std::vector<Right> granted() {
        std::vector<Right> rights;
        const Json now = role();
        for (const Json& rule : now.at("rules"))
            for (const Json& resource : rule.at("resources"))
                for (const Json& verb : rule.at("verbs"))
                    rights.push_back({rule.at("apiGroups").at(0), resource, verb});
        return rights;
    }
    Json role() {
        return Json::parse(cluster().must_kubectl({"get", "role", "q", "--output", "json"}));
    }
    void take(const Right& right) {
        Json left = Json::array();
        const Json now = role();
        for (Json rule : now.at("rules")) {
            Json& verbs = rule["verbs"];
            if (rule["resources"].at(0) == right.resource)
                verbs.erase(std::remove(verbs.begin(), verbs.end(), Json(right.verb)), verbs.end());
            if (!verbs.empty()) left.push_back(rule);
        }
        const Json patch = {{"rules", left}};
        cluster().must_kubectl({"patch", "role", "q", "--type=merge", "--patch", patch.dump()});
    }
    // Requests with the pods' account, refused or not, such as "get configmaps".
    std::set<std::string> used() {
        std::set<std::string> words;
        for (const Json& event : asked_by_agents_of(cluster().space())) {
            const Json what = event.value("objectRef", Json::object());
            const std::string part = what.value("subresource", "");
            const std::string resource =
                what.value("resource", std::string(event.at("requestURI")));
            words.insert(event.at("verb").get<std::string>() + " " + resource +
                         (part.empty() ? "" : "/" + part));
        }
        return words;
    }
    bool is_missed(const Right& right) {
        const std::string words = "cannot " + right.verb + " resource \"" + right.resource + "\"";
        std::string said = cluster().logs(0) + cluster().logs(0, true) + cluster().logs(1);
        const Json status = cluster().status(0);
        if (status.is_object())
            for (const Json& check : status.value(Json::json_pointer("/evidence/checks"), Json()))
                said += check.value("what", "");
        return said.contains(words);
    }
};

// Without the right, an agent that starts or wants to change members says, in its log or in a
// check, which verb is missing on which resource.
TEST_F(Rights, EachVerbIsNeeded) {
    install({.replicas = 0});
    const std::vector<Right> all = granted();
    ASSERT_GE(all.size(), 10U);
    for (const Right& right : all) {
        // These two rights only spare requests: without its cache, an agent gets each Secret anew.
        if (right.resource == "secrets" && (right.verb == "list" || right.verb == "watch"))
            continue;
        // An agent needs authority to add a member, and then reads the record before it writes it.
        const bool by_authority =
            right.resource == "leases" || (right.resource == "configmaps" && right.verb == "get");
        const bool by_rotation = right.resource == "secrets" && right.verb == "update";
        // An agent reads the desired count once more before it removes a member.
        const bool by_removal = right.resource == "statefulsets" && right.verb == "get";
        const int before = by_removal ? 3 : by_authority || by_rotation ? 1 : 0;
        install({.replicas = before});
        if (before > 0) cluster().await_steady(before);
        take(right);
        if (by_rotation)
            run(cluster().plugin({"certificates", "rotate", "--ca", "--timeout", "1s"}));
        else
            cluster().scale(by_removal ? 2 : before + 1);
        cluster().await("words about " + right.verb + " of " + right.resource,
                        [&] { return is_missed(right); });
    }
}

// In a life with every kind of change, the requests to the API server are exactly those that the
// role grants.
TEST_F(Rights, NoOtherVerbIsUsed) {
    form({.replicas = 1}, 3);
    cluster().scale(3);
    cluster().await_steady(3);
    const std::string id = cluster().member_id(2);
    cluster().delete_pod_and_claim(2);
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    cluster().scale(1);
    cluster().await_steady(1);
    const Ran rotated = run(cluster().plugin({"certificates", "rotate", "--ca"}));
    EXPECT_EQ(rotated.status, 0) << rotated.err;
    std::set<std::string> granted_words;
    for (const Right& right : granted())
        granted_words.insert(right.verb + " " + right.resource);
    EXPECT_EQ(used(), granted_words);
    expect_epoch_one();
}

}  // namespace
}  // namespace quorate::kube_e2e
