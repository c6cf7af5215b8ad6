#include "core/rules/checkup/adoptable.hpp"

#include <algorithm>
#include <string_view>

#include "core/base/limits.hpp"
#include "core/base/mix.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::checkup {
namespace {

// The other findings of a check-up are risks that the cluster has with or without Quorate.
constexpr std::string_view refusing_checks[] = {"never-started", "other-cluster", "peer-url",
                                                "member-down",   "no-quorum",     "alarm",
                                                "release",       "content"};
constexpr std::string_view needed_checks[] = {"member", "peer-url", "content"};

template <class Checks>
std::optional<Finding> first_among(const std::vector<Finding>& findings, const Checks& checks) {
    for (const Finding& one : findings)
        if (std::ranges::count(checks, one.check) > 0) return one;
    return std::nullopt;
}

std::optional<Finding> refusal_of_list(const std::vector<Member>& members) {
    if (members.size() > limits::replicas_max)
        return Finding{"members",
                       "the cluster has " + std::to_string(members.size()) +
                           " members, and Quorate runs at most " +
                           std::to_string(limits::replicas_max),
                       "remove some with etcdctl member remove"};
    for (const Member& member : members) {
        const ListedMember& listed = member.listed;
        if (listed.name.empty()) continue;
        const std::string name = "member " + listed.name;
        const auto is_namesake = [&](const Member& one) { return one.listed.name == listed.name; };
        if (listed.learner)
            return Finding{"learner", name + " is a learner",
                           "run etcdctl member promote " + hex(listed.id) + ", or remove it"};
        if (listed.peer_urls.size() != 1)
            return Finding{"peer-url", name + " has several peer URLs",
                           "keep one with etcdctl member update " + hex(listed.id)};
        if (std::ranges::count_if(members, is_namesake) > 1)
            return Finding{"name", "several members are called " + listed.name,
                           "restart them with different values of --name"};
    }
    return std::nullopt;
}

std::optional<Finding> refusal_of_releases(const AdoptionCase& input) {
    const auto own = std::ranges::find(input.etcd.members, input.own,
                                       [](const Member& one) { return one.listed.id; });
    const Version running = own->status.version;
    for (const Member& member : input.etcd.members)
        if (minor_of(member.status.version) != minor_of(running))
            return Finding{"release",
                           "member " + member.listed.name + " runs etcd " +
                               to_text(member.status.version) + ", and this one " +
                               to_text(running),
                           "finish the upgrade first"};
    if (minor_of(input.binary) != minor_of(running))
        return Finding{"release",
                       "etcd " + to_text(running) + " runs, and its next start would run " +
                           to_text(input.binary),
                       "finish the upgrade first, or install the running release again"};
    return std::nullopt;
}

std::optional<Finding> refusal_of_data(const AdoptionCase& input) {
    if (input.data_is_in_memory)
        return Finding{"data", "the data directory is in memory, and is lost at each boot",
                       "move it to a disk"};
    if (input.disk.member_id != input.own || !input.disk.in_use)
        return Finding{"data", "the data directory is not the one that this member runs on",
                       "correct --data-dir, and restart the member"};
    // They are in no snapshot, and no hash compares them.
    if (input.v2_keys != 0)
        return Finding{"v2-keys",
                       input.v2_keys ? "the cluster holds keys of the v2 API, which no backup has"
                                     : "the v2 API is on, and its keys cannot be counted",
                       "move its clients to the v3 API, and turn --enable-v2 off"};
    return std::nullopt;
}

}  // namespace

std::optional<Finding> refusal_to_adopt(const AdoptionCase& input) {
    if (auto refusal = refusal_of_list(input.etcd.members)) return refusal;
    const Checkup checkup = judge(input.etcd);
    if (auto refusal = first_among(checkup.findings, refusing_checks)) return refusal;
    if (auto refusal = first_among(checkup.unchecked, needed_checks)) return refusal;
    for (const Certificate& certificate : input.etcd.certificates)
        if (certificate.left < Span{}) return judge(std::vector{certificate}).front();
    if (auto refusal = refusal_of_releases(input)) return refusal;
    return refusal_of_data(input);
}

std::string adoption_token(const RunningEtcd& etcd) {
    std::uint64_t mixed = etcd.members.front().status.cluster_id.value;
    for (const Member& member : etcd.members) {
        mixed = mix_text(mix(mixed, member.listed.id.value), member.listed.name);
        mixed = mix_text(mix_text(mixed, member.listed.peer_urls.front()), member.client_url);
    }
    constexpr std::uint64_t twelfth_digit = 1ULL << 44;
    return hex(MemberId{mixed >> 16 | twelfth_digit});
}

}  // namespace quorate::checkup
