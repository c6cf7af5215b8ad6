#include "adapters/kube/termination.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/stuck_pods.hpp"

namespace quorate::kube {
namespace {

constexpr Span termination_call_deadline = seconds(2);
constexpr Span clock_skew_max = minutes(5);  // between a node and the API server

// The kubelet renews no token of a pod that ends (kubernetes/kubernetes#116481), and an API server
// need not extend tokens. Its refusal of an expired token says nothing about the account. The token
// is a JWT, whose second part has the claims in base64url without padding.
bool token_has_expired(const Access& access) {
    const std::string token = read_file(access.token).value_or(std::nullopt).value_or("");
    const std::size_t begin = token.find('.') + 1;
    std::string claims = token.substr(begin, token.find('.', begin) - begin);
    std::ranges::replace(claims, '-', '+');
    std::ranges::replace(claims, '_', '/');
    claims.append((4 - claims.size() % 4) % 4, '=');
    const std::int64_t expiry = number_field(json_in(from_base64(claims).value_or("")), "/exp");
    return expiry > 0 && expiry <= (clock::wall() + clock_skew_max).us / 1'000'000;
}

}  // namespace

Termination::Termination(std::shared_ptr<const Client> client, Names names, Ordinal self,
                         Span patience)
    : client_(std::move(client)), names_(std::move(names)), self_(self), patience_(patience) {}

Result<StopTerms> Termination::terms() {
    const Resource resource = statefulset_of(names_);
    const auto answer =
        QUORATE_TRY(client_->get(resource, Read::quorum, termination_call_deadline));
    if (answer.status == 401 && token_has_expired(client_->access()))
        return unavailable("has expired, and is not renewed while the pod ends",
                           client_->access().token);
    if (answer.status == 401 || answer.status == 403)
        return without_rights(failure_of(answer, resource));
    if (!answer.ok() && answer.status != 404) return std::unexpected(failure_of(answer, resource));
    answered_at_ = clock::since_boot();
    if (namespace_is_being_deleted()) return StopTerms{StopTiming::at_once, std::nullopt};
    if (answer.status == 404) return StopTerms{StopTiming::now, std::nullopt};

    const Json& statefulset = answer.body;
    const Desired desired = QUORATE_TRY(desired_in(statefulset, names_));
    const bool comes_back = field(statefulset, "/metadata/deletionTimestamp").is_null() &&
                            self_.value < desired.replicas;
    if (!comes_back || blocks_missing_pod(statefulset, desired))
        return StopTerms{StopTiming::now, desired};
    const bool yields =
        desired.policy == PodManagement::ordered && QUORATE_TRY(lower_pod_must_go_first());
    return StopTerms{yields ? StopTiming::not_yet : StopTiming::when_quorum_allows, desired};
}

Result<Json> Termination::read_pod(std::uint32_t ordinal) const {
    return client_->read_pod(names_.space, names_.statefulset + "-" + std::to_string(ordinal),
                             termination_call_deadline);
}

// With OrderedReady this pod would not be created again while a lower one terminates, and that one
// would then have to go without a quorum. A pod that does not serve has nothing to wait for.
Result<bool> Termination::lower_pod_must_go_first() const {
    for (std::uint32_t lower = 0; lower < self_.value; ++lower) {
        const Json pod = QUORATE_TRY(read_pod(lower));
        if (!field(pod, "/metadata/deletionTimestamp").is_null())
            return is_ready(QUORATE_TRY(read_pod(self_.value)));
    }
    return false;
}

// `helm uninstall` and the deletion of a namespace take the Role and the account away. An API
// server that has just started refuses too, so a pod that already waits does not give up at once.
Result<StopTerms> Termination::without_rights(Failure refusal) {
    if (answered_at_ && clock::since_boot() < *answered_at_ + patience_)
        return std::unexpected(std::move(refusal));
    return StopTerms{StopTiming::at_once, std::nullopt};
}

// Kubernetes 1.33 deletes the pods of a namespace before its other objects, so the StatefulSet
// shows nothing. But the API server refuses every creation with this cause, before it validates
// the object. An object without a name is invalid, so nothing is ever created.
bool Termination::namespace_is_being_deleted() const {
    const auto answer =
        client_->create({"v1", "configmaps", names_.space, ""},
                        {{"apiVersion", "v1"}, {"kind", "ConfigMap"}}, termination_call_deadline);
    return answer &&
           std::ranges::any_of(field(answer->body, "/details/causes"), [](const Json& cause) {
               return text_field(cause, "/reason") == "NamespaceTerminating";
           });
}

// With OrderedReady the controller creates no pod while one with a lower ordinal terminates. To
// wait for that pod would never end.
bool Termination::blocks_missing_pod(const Json& statefulset, const Desired& desired) {
    const bool may_block = desired.policy == PodManagement::ordered &&
                           self_.value + 1 < desired.replicas &&
                           number_field(statefulset, "/status/replicas") < desired.replicas;
    const Instant now = clock::since_boot();
    pod_missing_since_ = may_block ? std::optional(pod_missing_since_.value_or(now)) : std::nullopt;
    return may_block && now >= *pod_missing_since_ + patience_;
}

}  // namespace quorate::kube
