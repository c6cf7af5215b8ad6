#include "adapters/status/claims.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "adapters/status/causes.hpp"
#include "adapters/status/losses.hpp"
#include "adapters/status/second_store.hpp"
#include "adapters/status/tolerance.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::agent {
namespace {

// A check that fails is repeated every few seconds, for as long as its target answers.
constexpr Span age_of_a_cause_max = seconds(20);

bool votes_and_serves(const MemberReport& member) {
    return member.role == Role::voter && serves_quorate(member);
}

std::string pod_name(Ordinal replica, const Prompt& prompt) {
    return prompt.statefulset + "-" + std::to_string(replica.value);
}

StepAction pod_deletion(Ordinal replica, const Prompt& prompt) {
    ShellWords words{"kubectl", "delete", "pod", pod_name(replica, prompt)};
    words.insert(words.end(), prompt.flags.begin(), prompt.flags.end());
    return program_action(std::move(words));
}

bool has_volume_that_goes(const CheckResult& result) {
    return result.check == Check::volume_claim && result.truth == Truth::fails;
}

// The usual step for a rejected token is a rolling restart. That waits for a pod that is not ready,
// and such a pod waits for an agent with a token.
void restart_one_pod_for_a_token(std::vector<CheckResult>& results, const ClusterStatus& status) {
    const auto lacks_token = [](const CheckResult& result) {
        return result.check == Check::record && result.truth == Truth::fails;
    };
    const auto waiting = std::ranges::find(status.members, false, &MemberReport::ready);
    if (status.prompt.statefulset.empty() || waiting == status.members.end()) return;
    std::optional<Ordinal> chosen;
    for (const MemberReport& member : status.members) {
        if (!votes_and_serves(member)) continue;
        if (std::ranges::none_of(results, [&](const CheckResult& result) {
                return lacks_token(result) && result.replica == member.ordinal;
            }))
            return;
        if (!chosen || !member.leader) chosen = member.ordinal;
    }
    if (!chosen) return;
    const NextStep restart{
        "a rolling restart would wait for " + pod_name(waiting->ordinal, status.prompt) +
            ". Once the ServiceAccount exists, wait up to an hour for new tokens, or restart one "
            "pod" +
            (tolerance_of(status).members.value_or(0) > 0
                 ? ""
                 : ", which stops writes until it is back"),
        pod_deletion(*chosen, status.prompt)};
    for (CheckResult& result : results)
        if (lacks_token(result)) result.next_step = restart;
}

// Only the first gets a command: two pods that end together may take the quorum and its data.
void order_pods_that_go(std::vector<CheckResult>& results, const ClusterStatus& status) {
    if (std::ranges::none_of(results, has_volume_that_goes)) return;
    const bool can_replace = std::ranges::none_of(results, [](const CheckResult& result) {
        return result.check != Check::other && row_of(result.check).claim == HealthClaim::heals &&
               (result.truth == Truth::fails || result.truth == Truth::unknown);
    });
    std::optional<Ordinal> first;
    for (CheckResult& result : results) {
        // Its usual step restarts the pods.
        if (result.check == Check::record && result.truth == Truth::fails)
            result.next_step = {
                "keep the pods running, because volumes would go with them. Once its "
                "ServiceAccount exists, restart the kubelet on its node, or wait up to an hour for "
                "a new token"};
        if (!has_volume_that_goes(result)) continue;
        if (tolerance_of(status).members.value_or(0) == 0)
            result.next_step = {
                "keep this pod running, and see that there is a backup: no member may fail now"};
        else if (!can_replace)
            result.next_step = {"keep this pod running: a new member might not join now"};
        else if (first)
            result.next_step = {"keep this pod running until " + named({*first}) +
                                " has a new volume"};
        else
            result.next_step = {"let it go now, while the others serve; they fill its new volume",
                                pod_deletion(*result.replica, status.prompt)};
        if (!first) first = result.replica;
    }
}

CheckResult check_voters(const ClusterStatus& status) {
    if (tolerance_of(status).members.value_or(0) > 0) return {Check::voters, Truth::holds};
    return {.check = Check::voters,
            .truth = Truth::fails,
            .what = std::ranges::any_of(status.members, votes_and_serves)
                        ? "the next member that fails would end the quorum"
                        : "no voter serves"};
}

CheckResult check_nodes(const ClusterStatus& status, const std::vector<CheckResult>& results) {
    CheckResult result{Check::nodes};
    for (const MemberReport& member : status.members)
        if (votes_and_serves(member) && !status.nodes.contains(member.ordinal)) {
            result.what = "the node of " + named({member.ordinal}) + " is not known";
            return result;
        }
    const Tolerance tolerance = tolerance_of(status);
    result.truth = Truth::holds;
    if (tolerance.members.value_or(0) == 0 || tolerance.nodes != 0U) return result;
    const std::vector<Ordinal>& together = tolerance.on_fullest_node;
    result.truth = Truth::fails;
    result.what = named(together) + " run on the node " + status.nodes.at(together.front()) +
                  ", so the quorum fails with that node";
    // No pod is to be moved while its volume may go with it.
    if (std::ranges::any_of(results, has_volume_that_goes)) return result;
    const auto follower = std::ranges::find_if(status.members, [&](const MemberReport& member) {
        return !member.leader && std::ranges::count(together, member.ordinal) > 0;
    });
    result.next_step = {"see that another node can run " +
                            pod_name(follower->ordinal, status.prompt) +
                            " and mount its volume, then move it",
                        pod_deletion(follower->ordinal, status.prompt)};
    return result;
}

CheckResult check_backup_runs(const BackupReport& backup, Check check = Check::backup_runs) {
    CheckResult result{check};
    if (!backup.known) {
        result.what = "no agent has read the backup's settings";
    } else if (!backup.running) {
        result.what = "no agent runs the backup";
    } else if (backup.health == BackupHealth::starting) {
        result.what = "the backup is starting";
    } else if (needs_attention(backup.health)) {
        result.truth = Truth::fails;
        result.what = "the backup has a problem";
    } else if (!backup.progress.trouble.empty()) {
        result.what = "the backup has just failed, and tries again: " + backup.progress.trouble;
    } else {
        result.truth = Truth::holds;
    }
    return result;
}

// No replica reads the local backup back, so that backup can refute the claim, but not prove it.
void name_failed_local_backups(std::vector<ClaimVerdict>& claims,
                               const std::vector<LocalCopy>& copies) {
    const auto claim = std::ranges::find(claims, HealthClaim::restorable, &ClaimVerdict::claim);
    for (const LocalCopy& copy : copies) {
        if (!copy.has_failed) continue;
        claim->truth = Truth::fails;
        CheckResult& cause =
            claim->causes.emplace_back(CheckResult{Check::backup_runs, Truth::fails, copy.replica});
        cause.what = "it keeps no current local backup: " + copy.trouble;
    }
}

// While a downgrade is enabled, etcd lets no member of the running release join
// [v3.6.16 etcdserver/cluster_util.go allowedVersionRange].
void doubt_replacements(std::vector<CheckResult>& results, const ClusterStatus& status) {
    const auto format = older_format_in(status);
    const auto members = std::ranges::find(results, Check::members, &CheckResult::check);
    if (!format || members == results.end() || members->truth != Truth::holds) return;
    members->truth = Truth::unknown;
    members->what = "no replacement can join while the data has the format of " + format->stored;
}

// An empty volume gets no etcd that is older than all others (rule U05).
void doubt_replica_that_is_behind(std::vector<CheckResult>& results, const ClusterStatus& status) {
    std::multimap<Version, Ordinal> releases;
    for (const MemberReport& member : status.members)
        if (votes_and_serves(member) && !member.etcd_version.empty())
            releases.emplace(minor_of(parse_version(member.etcd_version)), member.ordinal);
    if (running_operation(status) != nullptr || releases.size() < 2) return;
    const auto& [oldest, replica] = *releases.begin();
    const Version next = std::next(releases.begin())->first;
    for (CheckResult& result : results)
        if (oldest < next && result.check == Check::members && result.replica == replica &&
            result.truth == Truth::holds) {
            result.truth = Truth::unknown;
            result.what = "it runs etcd " + minor_text(oldest) +
                          " and all others a newer release, so its replacement might not join";
            result.next_step = {"upgrade it to etcd " + minor_text(next)};
        }
}

// An agent knows only what it reads. The writer's report shows what it should have read.
void compare_with_writer(std::vector<CheckResult>& results, const ClusterStatus& status,
                         Check reading = Check::backup_read) {
    const BackupReport& backup = status.backup;
    for (CheckResult& result : results) {
        if (result.check != reading) continue;
        const auto& read = status.evidence.at(*result.replica).backup;
        // The first attempt of a reading has failed, and the second one has not ended.
        if (result.truth == Truth::holds && (!read || read->state.snapshot.empty())) {
            result.truth = Truth::unknown;
            result.what = "it has just failed to read the backup, and tries again";
        }
        if (read && misses_snapshot(read->state, result.age, backup.written)) {
            const CheckOutcome outcome = causes::backup_is_not_shared(backup.store, read->state);
            result.truth = outcome.truth;
            result.what = outcome.what;
            result.next_step = outcome.next_step;
        }
        // A store that the writer cannot use is a problem already, and so are lost writes.
        if ((backup.running && needs_attention(backup.health)) ||
            (read && !read->state.left_snapshot.empty()))
            result.next_step = NextStep();
    }
}

// Not younger than the writer says, and not younger than the best reader has seen.
std::optional<Span> restorable_age(const ClusterStatus& status) {
    const BackupReport& backup = status.backup;
    if (!backup.age) return std::nullopt;
    std::optional<Span> best;
    for (const auto& [replica, evidence] : status.evidence) {
        const auto read =
            std::ranges::find(evidence.results, Check::backup_read, &CheckResult::check);
        if (read == evidence.results.end()) continue;
        if (read->truth == Truth::not_made) return backup.age;  // only the backup's pod can read it
        if ((replica == status.backup_replica && desired_of(status).size() > 1) ||
            !evidence.backup || evidence.backup->state.snapshot.empty())
            continue;
        best = std::min(best.value_or(evidence.backup->lag), evidence.backup->lag);
    }
    return best ? std::optional(std::max(*best, *backup.age)) : std::nullopt;
}

void add_risk(ClusterStatus& status, Finding risk) {
    std::vector<Finding>& problems = status.problems;
    // A replica that is not ready has a problem already.
    const auto member = std::ranges::find(status.members, risk.replica, &MemberReport::ordinal);
    if (member != status.members.end() && !member->ready) return;
    // Each agent finds the same member of no replica, and one may have advised to remove it.
    if (const auto& action = risk.next_step.action; action && action->member != MemberId{}) {
        risk.replica.reset();
        std::erase_if(problems, [&](const Finding& one) {
            return one.next_step.action && one.next_step.action->member == action->member;
        });
    }
    const auto is_graver = [](const Finding& one) { return one.topic > Topic::risk; };
    problems.insert(std::ranges::find_if(problems, is_graver), std::move(risk));
}

void add_losses(ClusterStatus& status) {
    std::vector<LostWrites> all;
    // Each reader finds the same two histories in the store.
    for (const auto& [replica, evidence] : status.evidence)
        if (const auto lost = lost_writes_in(status.backup, evidence);
            lost && std::ranges::count(all, lost->name, &LostWrites::name) == 0)
            all.push_back(*lost);
    for (const MemberReport& member : status.members)
        if (member.agent)
            std::ranges::move(lost_writes_on(member.ordinal, member.agent->set_aside.kept),
                              std::back_inserter(all));
    const auto is_graver = [](const Finding& one) { return one.topic > Topic::loss; };
    for (const LostWrites& lost : all)
        status.problems.insert(std::ranges::find_if(status.problems, is_graver),
                               finding_of(lost, status.prompt));
}

// The core sees only that a member does not serve. These results say why: an etcd runs, and its
// peers do not reach it. Or they cannot ask a learner at its client port, and so never promote it.
void name_closed_ports(ClusterStatus& status, const std::vector<CheckResult>& results) {
    const auto report_of = [&](std::optional<Ordinal> replica) {
        const auto found = std::ranges::find(status.members, replica, &MemberReport::ordinal);
        return found == status.members.end() ? MemberReport() : *found;
    };
    for (const CheckResult& result : results) {
        if (result.truth != Truth::fails || result.age > age_of_a_cause_max) continue;
        const MemberReport own = report_of(result.replica), other = report_of(result.target);
        const bool is_cause = result.check == Check::peer_port
                                  ? !votes_and_serves(own) || !votes_and_serves(other)
                                  : result.check == Check::client_port && !votes_and_serves(other);
        if (!is_cause || other.raft_index == LogIndex{}) continue;
        // A person begins with the last problem, and no other step helps before this one.
        status.problems.push_back({Topic::replica, result.replica, result.since, result.what,
                                   "keeps trying", result.next_step});
    }
}

// etcd keeps a TLS connection to a peer whose address is gone, and opens no new one for minutes.
void name_dead_peer_connections(ClusterStatus& status, const std::vector<CheckResult>& results) {
    const auto has_connected = [](const CheckResult& one) {
        return one.check == Check::peer_port && one.truth == Truth::holds &&
               one.age <= age_of_a_cause_max;
    };
    const auto answers = [](const MemberReport& one) { return one.raft_index != LogIndex{}; };
    const auto members = std::ssize(status.members);
    if (!status.quorum_lost || members < 2 || !status.other_members.empty() ||
        !std::ranges::all_of(status.members, answers) ||
        std::ranges::count_if(results, has_connected) < members * (members - 1))
        return;
    for (Finding& one : status.problems)
        if (one.topic == Topic::outage && one.next_step.is(ActionKind::show_log))
            one.next_step.advice =
                "new connections between all members work, so etcd may hold dead ones, as after a "
                "change of addresses; restart the replicas, which loses no write. If that does not "
                "help";
}

}  // namespace

std::optional<OlderFormat> older_format_in(const ClusterStatus& status) {
    std::set<std::string> running, stored;
    for (const MemberReport& member : status.members) {
        running.insert(minor_text(parse_version(member.etcd_version)));
        if (member.ready || !member.storage_version.empty()) stored.insert(member.storage_version);
    }
    if (running_operation(status) != nullptr || running.size() != 1 || stored.size() != 1)
        return std::nullopt;
    OlderFormat format{*running.begin(), *stored.begin()};
    if (format.stored.empty() || parse_version(format.stored) >= parse_version(format.running))
        return std::nullopt;
    return format;
}

void add_claims(ClusterStatus& status, const std::vector<CheckResult>& outside) {
    ClaimFacts facts{.replicas = desired_of(status).ordinals(),
                     .in_pods = !status.prompt.statefulset.empty(),
                     .sees_outside = !outside.empty(),
                     .has_backup = !is_off(status.backup),
                     .backup_writer = status.backup_replica,
                     .has_second_store = !status.backup.second.empty(),
                     .second_writer = status.second_backup_replica,
                     .results = outside};
    for (const MemberReport& member : status.members)
        if (votes_and_serves(member)) facts.serving.push_back(member.ordinal);
    for (const auto& [replica, evidence] : status.evidence) {
        if (!evidence.node.empty()) status.nodes.try_emplace(replica, evidence.node);
        // An agent speaks only for itself.
        for (CheckResult result : evidence.results) {
            result.replica = replica;
            // A person's rights may show what the agent's do not.
            const auto is_same = [&](const CheckResult& one) {
                return one.check == result.check && one.replica == replica;
            };
            if (std::ranges::none_of(outside, is_same)) facts.results.push_back(std::move(result));
        }
    }
    restart_one_pod_for_a_token(facts.results, status);
    order_pods_that_go(facts.results, status);
    compare_with_writer(facts.results, status);
    doubt_replacements(facts.results, status);
    doubt_replica_that_is_behind(facts.results, status);
    facts.results.push_back(check_nodes(status, facts.results));
    facts.results.push_back(check_voters(status));
    facts.results.push_back(check_backup_runs(status.backup));
    if (facts.has_second_store) {
        const ClusterStatus second = of_second_store(status);
        compare_with_writer(facts.results, second, Check::second_backup_read);
        facts.results.push_back(check_backup_runs(second.backup, Check::second_backup_runs));
        status.second_restorable_age = restorable_age(second);
    }
    status.claims = judge_claims(facts);
    if (is_off(status.backup)) name_failed_local_backups(status.claims, status.backup.local);
    status.restorable_age = restorable_age(status);
    for (Finding& risk : risks_in(status.claims))
        add_risk(status, std::move(risk));
    add_losses(status);
    name_closed_ports(status, facts.results);
    name_dead_peer_connections(status, facts.results);
}

const ClaimVerdict* verdict_on(HealthClaim claim, const ClusterStatus& status) {
    const auto found = std::ranges::find(status.claims, claim, &ClaimVerdict::claim);
    return found == status.claims.end() ? nullptr : &*found;
}

std::vector<ClaimVerdict> own_claims(const AgentStatus& own) {
    const Ordinal self = own.self.ordinal;
    ClaimFacts facts{.in_pods = !own.view.home.empty(),
                     .has_backup = !is_off(own.backup),
                     .has_second_store = !own.backup.second.empty(),
                     .results = own.evidence.results,
                     .only = self};
    // Of the other replicas only their number matters.
    facts.replicas.assign(std::max(own.view.desired.value_or(1), 1U), no_replica);
    facts.replicas.front() = self;
    facts.serving = {self};
    for (const MemberReport& member : own.view.members)
        if (member.ordinal != self && votes_and_serves(member))
            facts.serving.push_back(member.ordinal);
    return judge_claims(facts);
}

std::vector<ClaimVerdict> claims_seen_by(const AgentStatus& own) {
    AgentStatus seen = own;
    std::vector<CheckResult>& results = seen.evidence.results;
    doubt_replacements(results, {.members = own.view.members, .operation = own.view.operation});
    doubt_replica_that_is_behind(results,
                                 {.members = own.view.members, .operation = own.view.operation});
    // One agent judges only the checks of each replica, so this result takes the place of one.
    const auto add_writer = [&](const BackupReport& backup, Check reading) {
        const auto read = std::ranges::find(results, reading, &CheckResult::check);
        if (const CheckResult runs = check_backup_runs(backup);
            own.self.leader && runs.truth != Truth::holds && read != results.end() &&
            read->truth != Truth::fails) {
            read->truth = runs.truth;
            read->what = runs.what;
        }
    };
    add_writer(own.backup, Check::backup_read);
    for (const BackupReport& second : own.backup.second)
        add_writer(second, Check::second_backup_read);
    return own_claims(seen);
}

std::vector<Finding> risks_in(const std::vector<ClaimVerdict>& claims) {
    std::vector<Finding> risks;
    for (const ClaimVerdict& verdict : claims)
        for (const CheckResult& cause : verdict.causes)
            if (cause.truth == Truth::fails && cause.next_step != NextStep())
                risks.push_back({Topic::risk, cause.replica, cause.since, cause.what,
                                 std::string("cannot promise that ") + words_of(verdict.claim),
                                 cause.next_step});
    return risks;
}

}  // namespace quorate::agent
