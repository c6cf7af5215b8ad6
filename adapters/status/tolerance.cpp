#include "adapters/status/tolerance.hpp"

#include <algorithm>
#include <map>

#include "core/rules/quorum.hpp"

namespace quorate::agent {
namespace {

// How many servers may fail before the record has no majority. Without one, no etcd is started.
std::size_t spare_acceptors(const ClusterStatus& status) {
    const auto answers = [&](const MemberReport& member) {
        return member.agent && std::ranges::count(status.acceptors, member.ordinal) > 0;
    };
    const auto answering = static_cast<std::size_t>(std::ranges::count_if(status.members, answers));
    return answering - std::min<std::size_t>(answering, quorate::quorum(status.acceptors.size()));
}

// The largest group first.
std::vector<std::vector<Ordinal>> by_node(const std::vector<Ordinal>& replicas,
                                          const ClusterStatus& status) {
    std::vector<std::vector<Ordinal>> groups;
    std::map<std::string, std::vector<Ordinal>> on_node;
    for (const Ordinal replica : replicas)
        if (const auto node = status.nodes.find(replica); node != status.nodes.end())
            on_node[node->second].push_back(replica);
        else
            groups.push_back({replica});
    for (const auto& [node, group] : on_node)
        groups.push_back(group);
    std::ranges::stable_sort(groups, std::greater(), [](const auto& one) { return one.size(); });
    return groups;
}

}  // namespace

// A member whose role is not known may vote, and a voter of no replica may be down.
Tolerance tolerance_of(const ClusterStatus& status) {
    std::size_t voters = 0;
    std::vector<Ordinal> serving;
    for (const MemberReport& member : status.members) {
        if (member.role == Role::voter ||
            (member.role == Role::none && member.member_id != MemberId{}))
            ++voters;
        if (member.role == Role::voter && (member.ready || member.serves_without_agent))
            serving.push_back(member.ordinal);
    }
    for (const OtherMember& other : status.other_members)
        voters += other.role == Role::learner ? 0 : 1;
    if (serving.size() < quorate::quorum(voters)) return {};
    std::size_t spare = serving.size() - quorate::quorum(voters);
    if (!status.acceptors.empty()) spare = std::min(spare, spare_acceptors(status));

    const auto groups = by_node(serving, status);
    std::size_t nodes = 0, lost = 0;
    for (const std::vector<Ordinal>& group : groups)
        if ((lost += group.size()) <= spare) ++nodes;
    return {spare, nodes, groups.front()};
}

}  // namespace quorate::agent
