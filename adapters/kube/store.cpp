#include "adapters/kube/store.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <utility>

#include "adapters/base/replica_name.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "core/base/limits.hpp"

namespace quorate::kube {
namespace {

constexpr const char* record_key = "record.json";

// Agents renew authority, all for the same time. A lease that is valid for more than a few times as
// long was not written by an agent, and must not stop repairs.
constexpr std::int64_t leases_waited_for = 4;
// The record has the fence of the last change. Authority is also taken without a change, but not
// this often; and leaseTransitions has 31 bits.
constexpr std::uint64_t fences_skipped_max = 1'000'000;

// For people; never compared.
std::string now_in_text() { return micro_time(clock::wall()); }

std::string version_of(const Json& object) {
    return text_field(object, "/metadata/resourceVersion");
}

// A null object: there is no such object.
Result<Json> found(const Result<Answer>& answer, const Resource& resource) {
    if (!answer) return std::unexpected(answer.error());
    if (answer->status == 404) return Json();
    if (!answer->ok()) {
        Failure failure = failure_of(*answer, resource);
        // A read changes nothing, even if its outcome is unknown.
        if (failure.kind == FailureKind::unknown) failure.kind = FailureKind::unavailable;
        // A missing permission says nothing about the object.
        if (answer->status == 401 || answer->status == 403) failure.kind = FailureKind::unavailable;
        return std::unexpected(std::move(failure));
    }
    return answer->body;
}

}  // namespace

Json metadata_of(const Resource& resource, const Names& names) {
    const Json labels = {{"app.kubernetes.io/name", "quorate"},
                         {"app.kubernetes.io/instance", names.statefulset},
                         {"app.kubernetes.io/managed-by", "quorate"}};
    Json metadata = {{"name", resource.name}, {"namespace", resource.space}, {"labels", labels}};
    // Argo CD may take the instance label for its own, and would prune what no chart renders.
    if (resource.kind != "events")
        metadata["annotations"] = {{"argocd.argoproj.io/compare-options", "IgnoreExtraneous"},
                                   {"argocd.argoproj.io/sync-options", "Prune=false,Delete=false"}};
    return metadata;
}

std::string micro_time(Instant wall) {
    const std::time_t whole = wall.us / 1'000'000;
    std::tm parts{};
    ::gmtime_r(&whole, &parts);
    std::array<char, 40> text{};
    const std::size_t length = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts);
    std::snprintf(text.data() + length, text.size() - length, ".%06dZ",
                  static_cast<int>(wall.us % 1'000'000));
    return text.data();
}

Resource statefulset_of(const Names& names) {
    return {"apps/v1", "statefulsets", names.space, names.statefulset};
}
Resource record_of(const Names& names) {
    return {"v1", "configmaps", names.space, names.statefulset + "-record"};
}
Resource authority_of(const Names& names) {
    return {"coordination.k8s.io/v1", "leases", names.space, names.statefulset + "-authority"};
}

Result<Desired> desired_in(const Json& statefulset, const Names& names) {
    const std::string where = to_text(statefulset_of(names));
    const Json& wanted = field(statefulset, "/spec/replicas");
    const Json replicas = wanted.is_null() ? Json(1) : wanted;
    if (!replicas.is_number_integer() || replicas < 0 || replicas > limits::replicas_max)
        return refused("spec.replicas: " + replicas.dump() + "; the maximum is " +
                           std::to_string(limits::replicas_max) + ": scale it down",
                       where);
    return Desired{names.runs_while_paused ? 1 : replicas.get<std::uint32_t>(),
                   text_field(statefulset, "/spec/podManagementPolicy") == "Parallel"
                       ? PodManagement::parallel
                       : PodManagement::ordered};
}

Result<std::optional<ClusterRecord>> record_in(const Json& config_map, const Names& names,
                                               const machine::Seal& seal) {
    const std::string where = to_text(record_of(names)) + ", data." + record_key;
    const Json& data = field(config_map, "/data");
    const auto text = data.find(record_key);
    const bool is_there = text != data.end() && text->is_string();
    return seal.open(is_there ? text->get<std::string>() : "", where);
}

ApiStore::ApiStore(std::shared_ptr<const Client> client, Names names, Ordinal self, Span deadline,
                   machine::Seal seal)
    : client_(std::move(client)),
      names_(std::move(names)),
      self_(self),
      deadline_(deadline),
      seal_(std::move(seal)) {}

Result<std::optional<Desired>> ApiStore::desired() {
    const Resource resource = statefulset_of(names_);
    auto object = QUORATE_TRY(found(client_->get(resource, Read::quorum, deadline_), resource));
    if (object.is_null()) return std::optional<Desired>();
    auto desired = QUORATE_TRY(desired_in(object, names_));
    return std::optional(desired);
}

Result<std::optional<ClusterRecord>> ApiStore::record() {
    const Resource resource = record_of(names_);
    auto object = QUORATE_TRY(found(client_->get(resource, Read::quorum, deadline_), resource));
    return saw(object);
}

Result<std::optional<ClusterRecord>> ApiStore::saw(const Json& object) {
    auto record = object.is_null() ? Result<std::optional<ClusterRecord>>(std::nullopt)
                                   : record_in(object, names_, seal_);
    if (record)
        seen_.is(object, *record ? (*record)->revision : RecordRevision{});
    else
        seen_.is_unknown();
    return record;
}

Result<Swapped> ApiStore::swap(const WriteRecord& write) {
    // A write under authority may lead to a removal, so it starts from a fresh read (S12).
    const auto seen = write.fence == Fence{} ? seen_.at(write.expected) : std::nullopt;
    if (seen) {
        auto swapped = write_over(*seen, write);
        if (!swapped || !swapped->conflict) return swapped;
        seen_.is_unknown();
    }
    const Resource resource = record_of(names_);
    const auto before =
        QUORATE_TRY(found(client_->get(resource, Read::quorum, deadline_), resource));
    return write_over(before, write);
}

Result<Swapped> ApiStore::write_over(Json object, const WriteRecord& write) {
    const Resource resource = record_of(names_);
    const auto now = QUORATE_TRY(saw(object));
    if ((now ? now->revision : RecordRevision{}) != write.expected) return Swapped{true, now};
    if (write.fence.value != 0) {
        auto lease = QUORATE_TRY(read_lease());
        if (write.fence < lease.fence || (now && write.fence < now->fence))
            return Swapped{true, now};
    }
    const bool is_new = object.is_null();
    if (is_new)
        object = {{"apiVersion", "v1"},
                  {"kind", "ConfigMap"},
                  {"metadata", metadata_of(resource, names_)}};
    const auto text = QUORATE_TRY(seal_.close(write.record));
    object["data"][record_key] = text;
    auto answer = QUORATE_TRY(is_new ? client_->create(resource, object, deadline_)
                                     : client_->replace(resource, object, deadline_));
    if (answer.ok()) {
        // Keeps the object as the API server returned it. The next write starts from it.
        static_cast<void>(saw(answer.body).has_value());
        return Swapped{false, write.record};
    }
    // A record that was deleted meanwhile is a conflict, too.
    if (answer.status != 409 && answer.status != 404)
        return std::unexpected(failure_of(answer, resource));
    auto moved_on = QUORATE_TRY(record());
    return Swapped{true, std::move(moved_on)};
}

Result<ApiStore::Lease> ApiStore::read_lease() {
    const Resource resource = authority_of(names_);
    auto object = QUORATE_TRY(found(client_->get(resource, Read::quorum, deadline_), resource));
    Lease lease;
    lease.object = std::move(object);
    if (!lease.object.is_null()) {
        lease.holder = text_field(lease.object, "/spec/holderIdentity");
        lease.fence =
            Fence{static_cast<std::uint64_t>(number_field(lease.object, "/spec/leaseTransitions"))};
        lease.ttl = seconds(std::clamp<std::int64_t>(
            number_field(lease.object, "/spec/leaseDurationSeconds"), 0, 86'400));
    }
    saw_holder(lease.holder);
    return lease;
}

bool ApiStore::has_run_out(const Lease& lease, Span own_ttl) {
    const std::lock_guard guard(mutex_);
    const std::string version = version_of(lease.object);
    if (version != seen_version_ || seen_at_ == Instant{}) {
        seen_version_ = version;
        seen_at_ = clock::since_boot();
    }
    return clock::since_boot() >= seen_at_ + std::min(lease.ttl, own_ttl * leases_waited_for);
}

Result<void> ApiStore::write_lease(const Lease& before, const std::string& holder, Fence fence,
                                   Span ttl, bool taken) {
    const Resource resource = authority_of(names_);
    Json object = before.object;
    if (object.is_null())
        object = {{"apiVersion", "coordination.k8s.io/v1"},
                  {"kind", "Lease"},
                  {"metadata", metadata_of(resource, names_)}};
    Json& spec = object["spec"];
    spec["holderIdentity"] = holder;
    spec["leaseTransitions"] = fence.value;
    spec["renewTime"] = now_in_text();
    if (taken) spec["acquireTime"] = now_in_text();
    // The API accepts only whole seconds above 0. Rounded up, so that the lease is never too short.
    if (ttl.us > 0)
        spec["leaseDurationSeconds"] = (ttl.us + 999'999) / 1'000'000;
    else
        spec.erase("leaseDurationSeconds");
    auto answer =
        QUORATE_TRY(before.object.is_null() ? client_->create(resource, object, deadline_)
                                            : client_->replace(resource, object, deadline_));
    if (answer.status == 409)
        return refused("was modified concurrently by another client", to_text(resource));
    if (!answer.ok()) return std::unexpected(failure_of(answer, resource));
    saw_holder(holder);
    return {};
}

Result<Fence> ApiStore::acquire(Span ttl) {
    auto lease = QUORATE_TRY(read_lease());
    const bool free = lease.holder.empty() || lease.holder == own_name();
    if (!free && !has_run_out(lease, ttl))
        return refused("is held by " + lease.holder, to_text(authority_of(names_)));
    // A deleted lease counts from one again. The record still has the last fence.
    auto known = record();
    if (!known && known.error().kind != FailureKind::refused) return std::unexpected(known.error());
    const Fence recorded = known && *known ? (*known)->fence : Fence{};
    const bool plausible = lease.fence.value <= recorded.value + fences_skipped_max;
    const Fence fence{(plausible ? std::max(lease.fence, recorded) : recorded).value + 1};
    const Instant asked_at = clock::since_boot();
    QUORATE_TRY(write_lease(lease, own_name(), fence, ttl, true));
    const std::lock_guard guard(mutex_);
    held_ = fence;
    held_until_ = asked_at + ttl;
    return fence;
}

Result<void> ApiStore::renew(Fence fence, Span ttl) {
    auto lease = QUORATE_TRY(read_lease());
    if (lease.fence != fence || lease.holder != own_name())
        return refused("was taken by another agent", to_text(authority_of(names_)));
    const Instant asked_at = clock::since_boot();
    QUORATE_TRY(write_lease(lease, own_name(), fence, ttl, false));
    const std::lock_guard guard(mutex_);
    held_ = fence;
    held_until_ = asked_at + ttl;
    return {};
}

Result<void> ApiStore::release(Fence fence) {
    {
        const std::lock_guard guard(mutex_);
        if (held_ == fence) held_ = Fence{};
    }
    auto lease = QUORATE_TRY(read_lease());
    if (lease.fence != fence || lease.holder != own_name()) return {};
    return write_lease(lease, "", fence, Span{}, false);
}

Result<bool> ApiStore::holds(Fence fence, Span margin) {
    {
        const std::lock_guard guard(mutex_);
        if (held_ != fence || clock::since_boot() + margin >= held_until_) return false;
    }
    auto lease = QUORATE_TRY(read_lease());
    return lease.holder == own_name() && lease.fence == fence;
}

std::optional<Ordinal> ApiStore::holder() {
    const std::lock_guard guard(mutex_);
    return ordinal_of(holder_);
}

std::string ApiStore::own_name() const {
    return names_.statefulset + "-" + std::to_string(self_.value);
}

std::optional<Ordinal> ApiStore::ordinal_of(const std::string& pod) const {
    const auto parsed = parse_replica_name(pod);
    if (!parsed || parsed->set != names_.statefulset) return std::nullopt;
    return parsed->ordinal;
}

void ApiStore::saw_holder(const std::string& pod) {
    const std::lock_guard guard(mutex_);
    holder_ = pod;
}

}  // namespace quorate::kube
