#include "core/rules/version_gate.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate {
namespace {

using Gate = std::optional<VersionGate>;

constexpr std::size_t differences_listed = 4;  // keeps the line short enough to read

// The cluster version that etcd sets until the leader knows the version of every member
// [version.MinClusterVersion].
constexpr Version undecided{3, 0, 0};

bool known(Version version) { return version != Version{}; }

// Which patches of this minor release lead on to the next one, such as "3.5.x (>= 3.5.26)".
std::string way_through(Version minor) {
    const Version floor = upgrade_floor(minor_after(minor)).floor;
    const std::string text = minor_text(minor) + ".x";
    return floor.patch == 0 ? text : text + " (>= " + to_text(floor) + ")";
}

std::string etcd(Version version) { return "etcd " + to_text(version); }
std::string replica(const OtherRelease& other) {
    return "replica " + std::to_string(other.ordinal.value);
}

// The minor release that the volume stands at. Until the cluster has agreed on a newer one it can
// still go back, so the smaller of the two counts during an upgrade.
Version base_of(const VersionCase& input) {
    if (!known(input.last)) return minor_of(input.cluster_version);
    if (!known(input.cluster_version)) return minor_of(input.last);
    return std::min(minor_of(input.last), minor_of(input.cluster_version));
}

// The first start of a newer minor release on this volume, or of any on an empty one.
bool begins_here(const VersionCase& input) {
    if (!input.has_data) return true;
    const Version before = known(input.last) ? input.last : input.cluster_version;
    return known(before) && minor_of(before) < minor_of(input.binary);
}

Gate unsafe_release(const VersionCase& input) {
    const std::string refusal = version_refusal(input.binary);
    if (refusal.empty()) return std::nullopt;
    return VersionGate{RuleId::U01, refusal, "use a different etcd release"};
}

std::string way_back(Version data) {
    const std::string stay = "run etcd " + minor_text(data) + " again";
    if (data < Version{3, 6, 0}) return stay + "; etcd cannot be downgraded from that release";
    return stay + "; to go back, run quorate upgrade --etcd " +
           minor_text({data.major, data.minor - 1, 0}) + " while all members are serving";
}

Gate newer_data(const VersionCase& input) {
    const Version data = std::max(input.stored, input.cluster_version);
    if (!input.has_data || !binary_is_older(input.binary, data)) return std::nullopt;
    return VersionGate{RuleId::U02,
                       "the data was written by etcd " + minor_text(data) + ", but the binary is " +
                           to_text(input.binary),
                       way_back(data)};
}

Gate refused_by_etcd(const VersionCase& input) {
    if (!input.has_data || !input.refused_by_etcd) return std::nullopt;
    return VersionGate{
        RuleId::U03,
        etcd(input.binary) + " reports that the cluster version is newer: " + input.etcd_said,
        "run the newer etcd again, then restart this agent"};
}

Gate skipped_minor(const VersionCase& input) {
    const Version base = base_of(input);
    if (!input.has_data || !begins_here(input) || !known(base)) return std::nullopt;
    if (minor_of(input.binary) <= minor_after(base)) return std::nullopt;
    return VersionGate{RuleId::U04,
                       "the cluster is at etcd " + minor_text(base) + ", but the binary is " +
                           to_text(input.binary) + "; no minor release may be skipped",
                       "run " + way_through(minor_after(base)) + " on every replica first"};
}

Gate behind_the_others(const VersionCase& input) {
    if (input.others.empty()) return std::nullopt;
    const auto [oldest, newest] =
        std::minmax_element(input.others.begin(), input.others.end(),
                            [](const auto& a, const auto& b) { return a.version < b.version; });
    // The data on a volume says what its cluster agreed on. An empty volume would learn it too
    // late.
    const bool all_newer = !input.has_data && binary_is_older(input.binary, oldest->version);
    const bool too_far = minor_after(input.binary) < minor_of(newest->version);
    if (!all_newer && !too_far) return std::nullopt;
    return VersionGate{RuleId::U05,
                       replica(*newest) + " runs etcd " + to_text(newest->version) +
                           ", but the binary is " + to_text(input.binary),
                       "run " + minor_text(newest->version) + ".x here"};
}

// The replicas that have not run the release that the binary requires before it, this one first.
std::string below(const VersionCase& input, Version floor) {
    std::string text;
    const auto add = [&](const std::string& what) { text += (text.empty() ? "" : ", ") + what; };
    if (input.has_data && !known(input.last)) add("this replica has not served yet");
    if (known(input.last) && input.last < floor)
        add("this replica last ran " + to_text(input.last));
    for (const OtherRelease& other : input.others)
        if (other.version < floor) add(replica(other) + " last ran " + to_text(other.version));
    return text;
}

Gate below_floor(const VersionCase& input) {
    if (!begins_here(input)) return std::nullopt;
    const UpgradeFloor row = upgrade_floor(input.binary);
    const std::string member = below(input, row.floor);
    if (member.empty()) return std::nullopt;
    std::string why = "before an upgrade to etcd " + minor_text(input.binary) +
                      ", every replica must have run " + to_text(row.floor) + " or later, but " +
                      member;
    if (row.because[0] != '\0') why += std::string("; ") + row.because;
    return VersionGate{RuleId::U06, why,
                       "run " + way_through(minor_of(row.floor)) +
                           " on every replica until all are serving, then upgrade to " +
                           to_text(input.binary)};
}

Gate bad_first_release(const VersionCase& input) {
    if (!begins_here(input)) return std::nullopt;
    const UpgradeFloor row = upgrade_floor(input.binary);
    const bool from_before =
        (input.has_data && known(base_of(input)) && base_of(input) < row.to) ||
        std::any_of(input.others.begin(), input.others.end(),
                    [&](const OtherRelease& other) { return other.version < row.to; });
    if (!from_before || input.binary >= row.first) return std::nullopt;
    return VersionGate{RuleId::U07,
                       etcd(input.binary) + " may fail on data that " + minor_text(row.floor) +
                           " wrote (" + row.source + ")",
                       "use " + to_text(row.first) + " or later"};
}

Gate stores_differ(const VersionCase& input) {
    if (!input.has_data || !input.stores || !begins_here(input)) return std::nullopt;
    if (minor_of(input.binary) < Version{3, 6, 0}) return std::nullopt;
    const std::string difference = difference_of(*input.stores);
    if (difference.empty()) return std::nullopt;
    return VersionGate{RuleId::U08,
                       "this member's database lists different members than the cluster (" +
                           difference + "), and 3.6 would use the members in the database",
                       "run " + way_through({3, 5, 0}) +
                           " here and compare etcdctl member list on all members; if the "
                           "difference remains, delete this replica's volume and let it rejoin"};
}

// A member publishes its name by API v2 until the members agree on the first cluster version. 3.7
// does not know that request, and panics when it replays one: "unmarshal should never fail"
// (measured, 3.7.3).
Gate replays_v2(const VersionCase& input) {
    if (!input.has_data || !input.v2_requests || minor_of(input.binary) < Version{3, 7, 0})
        return std::nullopt;
    return VersionGate{RuleId::U09,
                       "this member's log still has entries written by 3.5 or older, and " +
                           minor_text(input.binary) + " cannot replay them",
                       "run 3.6.x again, then quorate upgrade --etcd 3.7, which makes every member "
                       "write a raft snapshot first"};
}

// The release that the replica runs now, else the one that it last served with.
Version release_of(const Facts& facts, Ordinal ordinal, const ReplicaEntry& entry) {
    const ProbeFact* probe = facts.probes.find(ordinal);
    const bool answers = probe != nullptr && healthy(probe->status);
    return answers && known(probe->status.version) ? probe->status.version : entry.etcd_version;
}

// The database holds what the cluster agreed on. Without one, the release that last served here
// stands in for it, or the oldest of the others when that is newer.
Version agreed_on(const VersionCase& input) {
    const auto oldest =
        std::min_element(input.others.begin(), input.others.end(),
                         [](const auto& a, const auto& b) { return a.version < b.version; });
    const Version others = oldest == input.others.end() ? Version{} : oldest->version;
    return minor_of(std::max(input.last, others));
}

UpgradePath no_path(std::string why) { return {{}, false, std::move(why)}; }

// etcd's procedure for a downgrade begins with 3.6 (docs/etcd-facts.md#downgrades).
UpgradePath path_back(Version oldest, Version newest, Version target) {
    const std::string runs = "the cluster runs " + etcd(newest);
    // The cluster version stays behind while one member does.
    if (minor_of(oldest) == minor_of(target) && minor_after(target) == minor_of(newest))
        return {{target}};
    if (target < Version{3, 5, 0})
        return no_path(runs + ", which cannot go back to " + minor_text(target) +
                       "; restore a backup from before the upgrade into a new cluster");
    if (minor_after(target) < minor_of(newest))
        return no_path(runs + ", and goes back by one minor release at a time; go to " +
                       minor_text({newest.major, newest.minor - 1, 0}) + " first");
    return {{target}, true};
}

}  // namespace

std::optional<VersionGate> version_gate(const VersionCase& input) {
    for (const auto gate :
         {unsafe_release, newer_data, refused_by_etcd, skipped_minor, behind_the_others,
          below_floor, bad_first_release, stores_differ, replays_v2})
        if (Gate closed = gate(input)) return closed;
    return std::nullopt;
}

UpgradePath upgrade_path(const std::vector<Version>& running, Version target,
                         const std::vector<Version>& available) {
    const auto [oldest, newest] = std::ranges::minmax(running);
    if (minor_of(target) < minor_of(newest)) return path_back(oldest, newest, target);
    const UpgradeFloor last = upgrade_floor(target);
    if (minor_of(oldest) < minor_of(target) && target < last.first)
        return no_path(etcd(target) + " may fail on data that " + minor_text(last.floor) +
                       " wrote; use " + to_text(last.first) + " or later");
    if (oldest.major != target.major)
        return no_path("no way from " + etcd(oldest) + " to " + to_text(target) + " is known");
    UpgradePath path;
    std::string missing;
    for (Version line = minor_of(oldest); line < minor_of(target); line = minor_after(line)) {
        const Version least = std::max(upgrade_floor(minor_after(line)).floor, line);
        if (oldest >= least) continue;
        Version best;
        for (const Version release : available)
            if (minor_of(release) == line && version_refusal(release).empty())
                best = std::max(best, release);
        if (best < least) missing += (missing.empty() ? "" : " and ") + way_through(line);
        path.steps.push_back(best);
    }
    if (!missing.empty())
        return no_path("the way from " + to_text(oldest) + " to " + to_text(target) +
                       " lacks etcd " + missing + "; name each binary with --through PATH");
    path.steps.push_back(target);
    return path;
}

VersionCase version_case(const Facts& facts) {
    VersionCase input;
    input.binary = facts.settings.etcd_version;
    const DiskReport& disk = *facts.disk;
    input.has_data = disk.shape != DiskShape::empty;
    if (input.has_data) {
        input.stored = parse_version(disk.storage_version);
        input.cluster_version = parse_version(disk.cluster_version);
        if (input.cluster_version == undecided) input.cluster_version = {};
        input.stores = disk.stores;
        input.v2_requests = disk.v2_request.value != 0;
        if (const ReplicaEntry* entry = own_entry(facts)) input.last = entry->etcd_version;
        input.refused_by_etcd =
            facts.last_exit && facts.last_exit->exit_class == ExitClass::older_binary;
        if (input.refused_by_etcd) input.etcd_said = facts.last_exit->last_line;
    }
    if (!facts.record) return input;
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        if (ordinal == facts.settings.self || entry.claim != VolumeClaim::holding) continue;
        const Version version = release_of(facts, ordinal, entry);
        if (known(version)) input.others.push_back({ordinal, version});
    }
    const bool agreed = known(input.stored) || known(input.cluster_version);
    if (disk.shape == DiskShape::wal_without_db && !agreed)
        input.cluster_version = agreed_on(input);
    return input;
}

std::string difference_of(const MembershipStores& stores) {
    std::vector<std::string> found;
    const auto find = [](const std::vector<StoredMember>& all, MemberId id) {
        return std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == id; });
    };
    for (const StoredMember& member : stores.v2) {
        const auto stored = find(stores.db, member.id);
        if (stored == stores.db.end())
            found.push_back(hex(member.id) + " is missing");
        else if (stored->learner != member.learner)
            found.push_back(hex(member.id) + (member.learner ? " is a learner" : " was promoted"));
    }
    for (const StoredMember& member : stores.db)
        if (find(stores.v2, member.id) == stores.v2.end())
            found.push_back(hex(member.id) + " was removed");
    std::string text;
    for (std::size_t i = 0; i < std::min(found.size(), differences_listed); ++i)
        text += (i == 0 ? "" : ", ") + found[i];
    if (found.size() > differences_listed)
        text += " and " + std::to_string(found.size() - differences_listed) + " more";
    return text;
}

const char* because_of_gate(RuleId rule) {
    switch (static_cast<std::uint16_t>(rule) - static_cast<std::uint16_t>(RuleId::U01)) {
        case 0:
            return "this etcd release has a bug that loses or corrupts data, or is too new";
        case 1:
            return "the data or the cluster version is newer than the etcd binary";
        case 2:
            return "etcd reports that the cluster version is newer than the binary";
        case 3:
            return "a minor release would be skipped";
        case 4:
            return "the other replicas run an etcd release that is too new for this binary";
        case 5:
            return "a replica has not yet run the etcd release that this upgrade requires";
        case 6:
            return "early patch releases of this etcd version fail on data written by the previous "
                   "minor release";
        case 7:
            return "the member lists in this volume's v2 store and database differ";
        case 8:
            return "the log still holds requests that this minor release cannot replay";
        default:
            return "";
    }
}

}  // namespace quorate
