// Judges what was read from an etcd: what may become an outage, and what could not be checked.
// Evidence that is missing never passes a check.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/instant.hpp"
#include "core/model/disk.hpp"

namespace quorate::checkup {

// From a member's /metrics. The counts begin with its start.
struct Metrics {
    Bytes quota;  // 0: no limit
    Revision compacted;
    std::uint64_t keys = 0;
    std::uint64_t syncs = 0;
    std::uint64_t syncs_over_32ms = 0;
    std::uint64_t syncs_over_128ms = 0;
    Bytes written;
    Span uptime;
};

enum class PeerPort { silent, answers, of_another_cluster };

struct Member {
    ListedMember listed;
    MemberStatus status = {};
    PeerPort peer_port = PeerPort::silent;
    std::optional<Metrics> metrics = {};
    std::optional<ContentHash> hash = {};  // at the same revision for all members
    std::string client_url = {};           // that it advertises
    std::optional<Bytes> quota = {};       // from its status, if there are no metrics; 0: no limit
};

struct Certificate {
    std::string name;
    Span left;              // negative: it has ended
    Span until_valid = {};  // positive: it is not valid yet
};

struct RunningEtcd {
    std::vector<Member> members;
    std::vector<Certificate> certificates;
    std::vector<std::string> unread_certificates;  // the URLs that showed none
};

struct Finding {
    std::string check;  // stable, for programs
    std::string evidence;
    std::string next_step;
};

struct Checkup {
    std::vector<Finding> findings;
    std::vector<Finding> unchecked;
};

std::string mebibytes(std::uint64_t bytes);
void judge_voters(std::size_t voters, Checkup& result);

Checkup judge(const RunningEtcd& etcd);
// `removed`: bucket members_removed of its database.
Checkup judge(const DiskReport& stopped_member, const std::vector<MemberId>& removed);
std::vector<Finding> judge(const std::vector<Certificate>& certificates);

}  // namespace quorate::checkup
