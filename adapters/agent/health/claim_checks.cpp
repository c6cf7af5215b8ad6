#include "adapters/agent/health/claim_checks.hpp"

#include <algorithm>

#include "adapters/agent/peers.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/status/causes.hpp"
#include "adapters/status/prompt.hpp"
#include "core/facts/evidence.hpp"

namespace quorate::agent {
namespace {

// Time for a lost SYN to be sent again, which Linux does after a second.
constexpr Span link_deadline = seconds(2);
constexpr std::size_t more_than_a_jumbo_frame = 16 << 10;  // bytes

MemberStatus answer_of(const ClaimChecks::Situation& now, Ordinal replica) {
    const auto found = now.latest.find(replica.value);
    return found == now.latest.end() ? MemberStatus{} : found->second;
}

// Empty: the member has answered. One that denies the agent has been reached, too.
std::string error_in(const etcd::Answer<Done>& answer) {
    if (const auto* refusal = std::get_if<Refused>(&answer))
        return etcd::is_about_users(*refusal) ? "" : refusal->text;
    const auto* silence = std::get_if<Unknown>(&answer);
    return silence == nullptr ? "" : silence->text;
}

// Only an adopted etcd inherits variables that matter to its connections.
std::vector<std::string> environment_of_etcd(const AgentConfig& config) {
    return config.adopted ? config.adopted->start().environment : std::vector<std::string>();
}

CheckOutcome link_outcome(const AgentConfig& config, const std::string& port, Ordinal target,
                          const std::string& error) {
    if (error.empty()) return check_passes();
    return check_fails(
        "it cannot open a new connection to the " + port + " of " + named({target}) + ": " + error,
        {std::string(config.home.empty() ? "let no firewall" : "let no NetworkPolicy") +
         " block that port between the two; check also the route, the MTU, the name, the "
         "certificates and both clocks"});
}

// The members' heartbeats are small, and so is a handshake. A path that drops only the largest
// packets would stop the first large write, and all after it.
CheckOutcome check_peer_port(const AgentConfig& config, etcd::Client& member, Ordinal target,
                             ClusterId cluster) {
    const std::string port = "peer port " + config.network.members[target.value].peer_url;
    const auto reach = [&](std::size_t padding) {
        return member.reach_peer_port(cluster, link_deadline, environment_of_etcd(config), padding);
    };
    const auto large = reach(more_than_a_jumbo_frame);
    const auto* refusal = std::get_if<Refused>(&large);
    if (std::holds_alternative<Done>(large) ||
        (refusal != nullptr && refusal->refusal == Refusal::not_reachable))
        return link_outcome(config, port, target, error_in(large));
    // A refusal of the large request alone comes from a proxy that limits headers.
    if (const std::string error = error_in(reach(0)); refusal != nullptr || !error.empty())
        return link_outcome(config, port, target, error);
    return check_fails(
        "small requests reach the " + port + " of " + named({target}) +
            ", and one of 16 KiB does not",
        {"lower the MTU of both to that of the network between them, or let ICMP pass"});
}

CheckOutcome check_own_certificates(const AgentConfig& config, etcd::Client& own,
                                    ClusterId cluster) {
    if (auto files = check_certificate_files(config); !has_passed(files)) return files;
    std::string error = error_in(own.reach_peer_port(cluster, link_deadline));
    if (error.empty()) error = error_in(own.reach_client_port(link_deadline));
    return error.empty() ? check_passes() : causes::own_certificates_fail(error);
}

// Reading the backup back needs none of these. A restore does, and so does the next writer.
CheckOutcome check_backup_needs(const AgentConfig& config, const Backup::Access& access) {
    if (const auto tool = restore_tool(config.etcd, config.etcd_version); !tool)
        return check_fails("a restore would fail: " + text_of(tool.error()),
                           {"do that on its machine"});
    if (access.is_encrypted && !process::in_path("age"))
        return check_fails("it could not encrypt or decrypt the backup: age is not in its PATH",
                           {"install age on its machine"});
    if (!access.signing_key.empty() &&
        pki::public_signing_key(access.signing_key_file).value_or("").empty())
        return check_fails("it could not sign the backup: " + access.signing_key_file.string() +
                               " is missing or damaged",
                           {"restart this replica, which writes that file again"});
    return check_passes();
}

NextStep reset_of_peer_url(MemberId member, const std::string& url) {
    return {"run etcdctl member update " + hex(member) + " --peer-urls=" + url};
}

// The peer URL of this member if `etcdctl member update` has replaced the one of its replica.
std::optional<std::string> changed_peer_url(const AgentConfig& config, const Facts& facts,
                                            Ordinal replica, MemberId id) {
    const ListedMember* member = facts.own_list ? find_member(*facts.own_list, id) : nullptr;
    if (config.adopted || member == nullptr) return std::nullopt;
    for (const std::string& url : member->peer_urls)
        if (url != facts.settings.address_of(replica).peer_url) return url;
    return std::nullopt;
}

// A member that joins is given this URL, so it must work although the running ones may not need it.
CheckOutcome check_changed_peer_url(const Members& members, ReplicaAddress address,
                                    const std::string& url, MemberId id, ClusterId cluster) {
    const NextStep reset = reset_of_peer_url(id, std::exchange(address.peer_url, url));
    const auto client = members.client_at(address);
    const std::string error =
        client ? error_in((*client)->reach_peer_port(cluster, link_deadline)) : client.error().what;
    if (error.empty()) return check_passes();
    return check_fails("member " + address.name + " was given the peer URL " + url +
                           ", which does not lead to it: " + error,
                       reset);
}

CheckResult check_members(const AgentConfig& config, const Facts& facts) {
    CheckResult result{Check::members, Truth::unknown, config.self};
    result.what = "it has not read the members of etcd and the cluster record yet";
    if (const ProbeFact* own = facts.probes.find(config.self); own && own->status.refuses_agents) {
        result.truth = Truth::fails;  // that is a problem already, with its next step
        result.what = "etcd's authentication refuses the agents, so no member can be replaced";
        return result;
    }
    if (!facts.own_list || !facts.record) return result;
    for (const ListedMember& member : facts.own_list->members) {
        const auto replica = ordinal_of(facts, member);
        const ReplicaEntry* entry = replica ? facts.record->replicas.find(*replica) : nullptr;
        if (entry != nullptr && entry->member_id == member.id) {
            const auto planted = changed_peer_url(config, facts, *replica, member.id);
            if (!planted || member.peer_urls.size() < 2) continue;
            result.truth = Truth::fails;
            result.what = "the member of " + named({*replica}) +
                          " has a peer URL that Quorate has not given it: " + *planted;
            result.next_step =
                reset_of_peer_url(member.id, facts.settings.address_of(*replica).peer_url);
            return result;
        }
        if (replica) {
            result.what = "the cluster record does not have the member of " + named({*replica});
            return result;
        }
        result.truth = Truth::fails;
        result.what = "member " + hex(member.id) + " belongs to no replica";
        // The agents remove a learner, and a member that never starts.
        if (member.learner || member.name.empty()) return result;
        result.what += ": " + member.name + " votes" +
                       (member.peer_urls.empty() ? "" : " at " + member.peer_urls.front());
        const bool can_be_adopted = config.adopted && config.home.empty();
        result.next_step = {can_be_adopted
                                ? "to keep it, run on its machine"
                                : "if you do not need that etcd, stop it and remove its member",
                            StepAction{.kind = can_be_adopted ? ActionKind::plan_adoption
                                                              : ActionKind::remove_member,
                                       .member = member.id}};
        return result;
    }
    return {Check::members, Truth::holds, config.self};
}

}  // namespace

ClaimChecks::ClaimChecks(const AgentConfig& config, const Place& place, Members& members)
    : config_(config),
      place_(place),
      members_(members),
      of_place_(place.checks()),
      programs_(config),
      // A probe begins once in a period, and this agent looks at its answer once in a second.
      backup_reader_(config.policy.probe_period * 2),
      second_reader_(config.policy.probe_period * 2),
      runner_(config.self) {}

void ClaimChecks::follow(const Situation& now) {
    const Facts& facts = now.state.facts;
    const bool serves = answer_of(now, config_.self).serves && facts.record;
    {
        const std::lock_guard guard(mutex_);
        of_state_.clear();
        if (serves) of_state_.push_back(check_members(config_, facts));
    }
    if (Inputs inputs = inputs_of(now);
        inputs != inputs_ || facts.record != record_ || facts.own_list != member_list_) {
        inputs_ = std::move(inputs);
        record_ = facts.record;
        member_list_ = facts.own_list;
        runner_.follow(checks_for(now), serves);
    } else {
        runner_.start_due_checks();
    }
    if (!serves || now.etcd == 0) return;
    const Revision revision = answer_of(now, config_.self).revision;
    if (inputs_.backup.access) backup_reader_.member_serves_at(revision);
    if (inputs_.second_backup.access) second_reader_.member_serves_at(revision);
}

ClaimChecks::Inputs ClaimChecks::inputs_of(const Situation& now) {
    const auto of_store = [](const Backup* backup) {
        return backup == nullptr ? StoreInputs()
                                 : StoreInputs{backup->is_enabled(), backup->access()};
    };
    Inputs inputs{now.etcd, of_store(now.backup), of_store(now.second_backup), {}};
    for (const auto& [replica, one] : now.latest)
        inputs.members.emplace_back(replica, one.answers, one.serves, one.cluster_id, one.version);
    return inputs;
}

std::vector<RunnableCheck> ClaimChecks::checks_for(const Situation& now) {
    const Facts& facts = now.state.facts;
    std::vector<RunnableCheck> checks;
    if (facts.record && now.etcd != 0) {
        add_own_checks(checks, now);
        if (inputs_.backup.is_enabled)
            checks.push_back(
                store_check(Check::backup_read, inputs_.backup, backup_reader_, *facts.record));
        if (inputs_.second_backup.is_enabled)
            checks.push_back(store_check(Check::second_backup_read, inputs_.second_backup,
                                         second_reader_, *facts.record));
    }
    if (facts.record) add_link_checks(checks, now);
    return checks;
}

void ClaimChecks::add_own_checks(std::vector<RunnableCheck>& checks, const Situation& now) {
    const auto add = [&](Check check, std::function<CheckOutcome()> run) {
        checks.push_back({check, std::nullopt, std::to_string(now.etcd),
                          [run = std::move(run)](const std::stop_token&) { return run(); }});
    };
    const ClusterRecord& record = *now.state.facts.record;
    const ReplicaEntry* entry = record.replicas.find(config_.self);
    const bool has_identity = entry != nullptr && entry->claim == VolumeClaim::holding;
    const MemberStatus own = answer_of(now, config_.self);
    add(Check::own_disk, [this] { return check_own_disk(config_); });
    add(Check::data_disk, [this] { return check_data_disk(config_); });
    add(Check::data_files, [this, etcd = now.etcd,
                            lineage = has_identity ? std::optional(record.lineage) : std::nullopt] {
        return check_data_files(config_, etcd, lineage);
    });
    add(Check::programs, [this, version = own.version] { return programs_.run(version); });
    add(Check::addresses, [this] { return check_addresses(config_); });
    add(Check::certificates, [this, cluster = own.cluster_id] {
        return check_own_certificates(config_, *members_.client(config_.self), cluster);
    });
    for (const PlaceCheck& one : of_place_)
        if (!reads_a_store(one.check)) add(one.check, one.run);
}

void ClaimChecks::add_link_checks(std::vector<RunnableCheck>& checks, const Situation& now) {
    const MemberStatus own = answer_of(now, config_.self);
    for (const auto& [replica, entry] : now.state.facts.record->replicas) {
        const Ordinal target = replica;
        if (target == config_.self || entry.member_id == MemberId{} ||
            target.value >= config_.network.members.size())
            continue;
        // What was found while a member was away says nothing about it once it is back.
        const MemberStatus theirs = answer_of(now, target);
        const std::string subject = hex(entry.member_id) + (theirs.answers ? " answers" : "");
        const ClusterId cluster = own.serves ? own.cluster_id : theirs.cluster_id;
        const ReplicaAddress& address = config_.network.members[target.value];
        const MemberId id = entry.member_id;
        const auto changed = changed_peer_url(config_, now.state.facts, target, id);
        checks.push_back(
            {Check::peer_port, target, subject + changed.value_or(""),
             [=, this](const std::stop_token&) {
                 if (changed)
                     return check_changed_peer_url(members_, address, *changed, id, cluster);
                 return check_peer_port(config_, *members_.client(target), target, cluster);
             }});
        // A peer port that is closed may be the reason why the own member does not serve.
        checks.back().runs_always = theirs.answers;
        checks.push_back({Check::client_port, target, subject, [=, this](const std::stop_token&) {
                              const auto answer =
                                  members_.client(target)->reach_client_port(link_deadline);
                              return link_outcome(config_, "client port " + address.client_url,
                                                  target, error_in(answer));
                          }});
        checks.push_back({Check::agent_port, target, subject, [=, this](const std::stop_token&) {
                              if (config_.policy.peers_wait == Span{})
                                  return check_does_not_apply();
                              const auto reached = reach_agent(config_, target, link_deadline);
                              return link_outcome(config_, "agent", target,
                                                  reached ? "" : text_of(reached.error()));
                          }});
    }
}

RunnableCheck ClaimChecks::store_check(Check check, const StoreInputs& store, BackupReader& reader,
                                       const ClusterRecord& record) {
    const auto made = [&](std::string subject, auto run) {
        return RunnableCheck{check, std::nullopt, std::move(subject), std::move(run)};
    };
    const auto of_place = [this, check] {
        const auto found = std::ranges::find(of_place_, check, &PlaceCheck::check);
        return found == of_place_.end() ? check_does_not_apply() : found->run();
    };
    const auto& access = store.access;
    // A new cluster has no signing key until its leader has made one, so that is no failure.
    if (!access)
        return made("no access", [=](const std::stop_token&) {
            const CheckOutcome place = of_place();
            return has_passed(place)
                       ? check_is_unknown("it does not have the keys of the backup yet")
                       : check_is_unknown(place.what, place.next_step);
        });
    if (access->is_of_another_pod)
        return made("", [=](const std::stop_token&) {
            const CheckOutcome place = of_place();
            return has_passed(place) ? check_does_not_apply() : place;
        });
    const BackupReader::Subject subject{*access, record.lineage, record.epoch};
    return made(reader.follow(subject), [=, this, &reader](const std::stop_token& stop) {
        CheckOutcome outcome = reader.read(subject, stop);
        if (has_passed(outcome)) outcome = check_backup_needs(config_, subject.access);
        if (!has_passed(outcome)) return outcome;
        const CheckOutcome place = of_place();
        return has_passed(place) ? outcome : place;
    });
}

ReplicaEvidence ClaimChecks::evidence() const {
    ReplicaEvidence evidence{runner_.results(), place_.node(), backup_reader_.evidence(),
                             second_reader_.evidence()};
    const std::lock_guard guard(mutex_);
    evidence.results.insert(evidence.results.end(), of_state_.begin(), of_state_.end());
    return evidence;
}

}  // namespace quorate::agent
