#include "tools/quorate/kubernetes/fleet_survey.hpp"

#include <algorithm>
#include <functional>

#include "adapters/base/url.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::cli::kubectl {
namespace {

// As in kubectl. With pods of 20 KiB, a page has 10 MiB.
constexpr int objects_per_page = 500;
// Kubernetes supports 150,000 pods, which are 300 pages.
constexpr int list_pages_max = 10'000;

// Not `kubectl get KIND --output json`, which holds all objects at once and indents them.
Result<void> for_each_object(const Cluster& api, const std::string& path,
                             const std::string& selector,
                             const std::function<void(const Json&)>& take) {
    const std::string first = path + "?limit=" + std::to_string(objects_per_page) +
                              "&labelSelector=" + percent_encoded(selector);
    std::string next;
    for (int page = 0; page < list_pages_max; ++page) {
        const std::string url = first + (next.empty() ? "" : "&continue=" + percent_encoded(next));
        const Json list = parse_json(QUORATE_TRY(api.kubectl({"get", "--raw", url})));
        if (!list.is_object() || !field(list, "/items").is_array())
            return failure_of(FailureCause::refusal, "did not print a list", "kubectl get");
        std::ranges::for_each(field(list, "/items"), take);
        next = text_field(list, "/metadata/continue");
        if (next.empty()) return {};
    }
    return failure_of(FailureCause::refusal, "the list of " + path + " does not end",
                      "kubectl get");
}

}  // namespace

Result<std::vector<FleetRow>> survey_fleet(const CommonArguments& arguments,
                                           const std::string& selector) {
    const Cluster api = Cluster::none(arguments);
    std::vector<FleetSet> sets;
    const std::string ours = std::string(fleet_label) + "=quorate";
    QUORATE_TRY(for_each_object(api, "/apis/apps/v1/statefulsets",
                                selector.empty() ? ours : ours + "," + selector,
                                [&sets](const Json& object) {
                                    if (auto set = fleet_set_in(object)) sets.push_back(*set);
                                }));
    // An empty table would pass a check whose selector has a typing error.
    if (sets.empty())
        return bad_input(selector.empty()
                             ? "no namespace has a Quorate StatefulSet; check --context"
                             : "--selector: no Quorate StatefulSet has the labels " + selector +
                                   "; check them");
    const auto key_of = [](const FleetSet& one) { return std::pair(one.space, one.name); };
    std::ranges::sort(sets, {}, key_of);

    FleetPods pods;
    QUORATE_TRY(
        for_each_object(api, "/api/v1/pods", pod_selector_for(sets), [&](const Json& object) {
            const std::string space = text_field(object, "/metadata/namespace");
            const std::string name = text_field(object, "/metadata/name");
            const std::pair owner(space, name.substr(0, name.rfind('-')));
            if (std::ranges::binary_search(sets, owner, {}, key_of))
                pods[{space, name}] = fleet_pod_in(object, clock::wall());
        }));
    std::vector<FleetRow> rows;
    for (const FleetSet& set : sets)
        rows.push_back(judge_cluster(set, pods));
    return rows;
}

}  // namespace quorate::cli::kubectl
