#include "core/rules/claims.hpp"

#include <algorithm>
#include <array>

#include "core/base/check.hpp"

namespace quorate {
namespace {

// A new TLS connection costs as much as twenty probes.
constexpr Span check_period = minutes(2);
// A store charges for each listing. The writer lists it as often.
constexpr Span store_check_period = minutes(5);
// With fewer, the loss of one member ends the quorum.
constexpr std::size_t replicas_for_a_spare = 3;

constexpr std::array all_claims{HealthClaim::one_may_fail, HealthClaim::starts_again,
                                HealthClaim::heals, HealthClaim::restorable,
                                HealthClaim::second_store};

// clang-format off
constexpr auto rows_of_checks = [] {
    using enum Check;
    using enum HealthClaim;
    using enum CheckScope;
    return std::to_array<CheckRow>({
    //   check           claim         needed of     pods   period              shows
        {voters,         one_may_fail, cluster,      false, check_period,       "a quorum remains without any one voter"},
        {nodes,          one_may_fail, cluster,      true,  check_period,       "a quorum remains without any one node"},
        {peer_port,      one_may_fail, each_pair,    false, check_period,       "it reaches the peer ports of the other members"},
        {client_port,    one_may_fail, each_pair,    false, check_period,       "it reaches the client ports of the other members"},
        {zones,          one_may_fail, outside,      true,  check_period,       "a quorum remains without any one zone"},
        {client_service, one_may_fail, outside,      true,  check_period,       "the Service for clients leads to the pods"},
        {own_disk,       starts_again, each_replica, false, check_period,       "the disk of Quorate's own files takes writes"},
        {data_disk,      starts_again, each_replica, false, check_period,       "the disk of etcd has room"},
        {data_files,     starts_again, each_replica, false, check_period,       "a start would find the data that etcd has open"},
        {programs,       starts_again, each_replica, false, check_period,       "the programs on its disk can run this data"},
        {settings,       starts_again, each_replica, false, check_period,       "its settings can be read"},
        {addresses,      starts_again, each_replica, false, check_period,       "its machine has the addresses that etcd listens on"},
        {certificates,   starts_again, each_replica, false, check_period,       "its certificates work as they are on its disk"},
        {volume_claim,   starts_again, each_replica, true,  check_period,       "its PersistentVolumeClaim stays"},
        {pod_objects,    starts_again, outside,      true,  check_period,       "the objects that a new pod needs exist"},
        {admission,      starts_again, outside,      true,  check_period,       "Kubernetes admits a new pod"},
        {cordons,        starts_again, outside,      true,  check_period,       "a new pod finds a node of its own"},
        {members,        heals,        each_replica, false, check_period,       "each member of etcd is known as a replica's"},
        {agent_port,     heals,        each_pair,    false, check_period,       "it reaches the other agents"},
        {record,         heals,        each_replica, false, check_period,       "it reaches the cluster record"},
        {backup_runs,    restorable,   cluster,      false, check_period,       "the backup runs"},
        {backup_read,    restorable,   each_reader,  false, store_check_period, "it can read and verify the backup"},
        {second_backup_runs, second_store, cluster,     false, check_period,       "the backup to the second store runs"},
        {second_backup_read, second_store, each_reader, false, store_check_period, "it can read and verify the backup in the second store"},
    });
}();
// clang-format on

bool is_made(HealthClaim claim, const ClaimFacts& facts) {
    if (claim == HealthClaim::restorable) return facts.has_backup;
    if (claim == HealthClaim::second_store) return facts.has_second_store;
    // No replica at all: their number is not known, or the cluster is paused.
    return claim == HealthClaim::starts_again || facts.replicas.empty() ||
           facts.replicas.size() >= replicas_for_a_spare;
}

// The results that a row needs, each as `unknown`.
std::vector<CheckResult> needed_by(const CheckRow& row, const ClaimFacts& facts) {
    std::vector<CheckResult> needed;
    const auto need = [&](std::optional<Ordinal> replica, std::optional<Ordinal> target) {
        if (!facts.only || replica == facts.only)
            needed.push_back({row.check, Truth::unknown, replica, target});
    };
    if (row.only_in_pods && !facts.in_pods) return needed;
    if (row.scope == CheckScope::outside) {
        if (facts.sees_outside) need({}, {});
    } else if (row.scope == CheckScope::cluster || facts.replicas.empty()) {
        need({}, {});
    } else if (row.scope == CheckScope::each_pair) {
        for (const Ordinal replica : facts.serving)
            for (const Ordinal target : facts.serving)
                if (replica != target) need(replica, target);
    } else {
        const bool skips_writer = row.scope == CheckScope::each_reader && facts.replicas.size() > 1;
        const auto writer =
            row.claim == HealthClaim::second_store ? facts.second_writer : facts.backup_writer;
        for (const Ordinal replica : facts.replicas)
            if (!skips_writer || replica != writer) need(replica, {});
    }
    return needed;
}

CheckResult result_for(CheckResult needed, const CheckRow& row, const ClaimFacts& facts) {
    const auto found = std::ranges::find_if(facts.results, [&](const CheckResult& one) {
        return one.check == needed.check && one.replica == needed.replica &&
               one.target == needed.target;
    });
    if (found != facts.results.end() && found->age <= lifetime_of(row)) return *found;
    if (found != facts.results.end())
        needed.what = std::string("its check that ") + row.shows + " is too old";
    else if (std::ranges::count(facts.results, needed.replica, &CheckResult::replica) == 0)
        needed.what = "no agent has reported its checks";
    else
        needed.what = std::string("it has not yet checked that ") + row.shows;
    return needed;
}

void weigh(ClaimVerdict& verdict, CheckResult result) {
    if (result.truth == Truth::holds || result.truth == Truth::not_made) {
        verdict.age = std::max(verdict.age, result.age);
        return;
    }
    if (verdict.truth != Truth::fails) verdict.truth = result.truth;
    const auto says_the_same = [&](const CheckResult& other) {
        return other.replica == result.replica && other.what == result.what;
    };
    if (std::ranges::none_of(verdict.causes, says_the_same))
        verdict.causes.push_back(std::move(result));
}

}  // namespace

std::span<const CheckRow> check_rows() { return rows_of_checks; }

const CheckRow& row_of(Check check) {
    const auto found = std::ranges::find(rows_of_checks, check, &CheckRow::check);
    QUORATE_REQUIRE(found != rows_of_checks.end());
    return *found;
}

std::vector<ClaimVerdict> judge_claims(const ClaimFacts& facts) {
    std::vector<ClaimVerdict> verdicts;
    for (const HealthClaim claim : all_claims) {
        ClaimVerdict& verdict = verdicts.emplace_back(ClaimVerdict{claim, Truth::not_made});
        if (!is_made(claim, facts)) continue;
        verdict.truth = Truth::holds;
        for (const CheckRow& row : rows_of_checks)
            if (row.claim == claim)
                for (CheckResult& needed : needed_by(row, facts))
                    weigh(verdict, result_for(std::move(needed), row, facts));
    }
    return verdicts;
}

bool all_hold(const std::vector<ClaimVerdict>& verdicts) {
    return verdicts.size() == all_claims.size() &&
           std::ranges::all_of(verdicts, [](const ClaimVerdict& one) {
               return one.truth == Truth::holds || one.truth == Truth::not_made;
           });
}

const char* words_of(HealthClaim claim) {
    constexpr std::array words{"one may fail", "it starts again", "it heals", "it can be restored",
                               "the second store can restore it"};
    return words[static_cast<std::size_t>(claim)];
}

}  // namespace quorate
