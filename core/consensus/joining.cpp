#include "core/consensus/joining.hpp"

#include <algorithm>
#include <optional>

#include "core/rules/etcd_versions.hpp"

namespace quorate::consensus {
namespace {

bool some_door(const StartFacts& facts, DoorAnswer answer) {
    return std::ranges::find(facts.doors, answer) != facts.doors.end();
}

// One line may run on all machines at once. Only the first that it names founds, and only when each
// of the others has answered: a silent one may hold the cluster.
bool may_found(const StartFacts& facts) {
    return facts.doors.empty() ||
           (facts.doors.front() == DoorAnswer::is_self && !some_door(facts, DoorAnswer::silent));
}

// During an upgrade two minor releases serve, and either may join.
std::optional<Version> other_release(const Applicant& applicant, const SharedState& state) {
    std::optional<Version> other;
    if (!state.record) return other;
    for (const auto& [replica, entry] : state.record->replicas) {
        const Version served = entry.etcd_version;
        if (entry.member_id.value == 0 || served == Version{}) continue;
        if (served.major == applicant.etcd.major && served.minor == applicant.etcd.minor)
            return std::nullopt;
        other = served;
    }
    return other;
}

}  // namespace

StartVerdict judge_start(const StartFacts& facts) {
    using enum StartVerdict;
    if (facts.directory == DirectoryContent::server) return run;
    if (facts.was_on_another_mount) return refuse_unmounted;
    if (facts.directory == DirectoryContent::other) return refuse_other_data;
    if (facts.directory == DirectoryContent::removed_server && !facts.asks_to_start_over)
        return refuse_removed;
    if (some_door(facts, DoorAnswer::has_cluster)) return join;
    if (facts.was_a_server) return ask_again;
    if (!facts.asks_to_found) return facts.doors.empty() ? refuse_unasked : ask_again;
    if (!may_found(facts)) return ask_again;
    return facts.is_called ? refuse_called : found;
}

std::variant<AdmitServer, AdmissionRefusal> plan_admission(const Applicant& applicant,
                                                           const SharedState& state, Ordinal self,
                                                           const Contacts& contacts,
                                                           Span unresponsive_after, Instant now) {
    if (const auto release = other_release(applicant, state))
        return AdmissionRefusal{"this machine has etcd " + to_text(applicant.etcd) +
                                ", and the cluster runs " + to_text(*release) + "; add --etcd " +
                                minor_text(*release) + ", or name a binary of that release"};
    const auto namesake = server_named(state, applicant.name);
    if (!namesake || namesake->id == applicant.id)
        return AdmitServer{applicant.name, applicant.id, {}, applicant.credentials};

    const Ordinal replica = namesake->replica;
    const std::string* known = contacts.addresses().find(replica);
    const bool is_at_its_address = known != nullptr && *known == applicant.address;
    const std::string in_use =
        "the name " + applicant.name + " is in use" + (known == nullptr ? "" : " at " + *known);
    if (replica == self || contacts.answers(replica, now))
        return AdmissionRefusal{in_use + "; give another one with --name",
                                replica != self && is_at_its_address};
    if (!is_at_its_address && contacts.silence_of(replica, now) < unresponsive_after)
        return AdmissionRefusal{in_use + ", by a server that has been silent for less than " +
                                    std::to_string(unresponsive_after.us / 1'000'000) +
                                    " s; try again after that, or give another name with --name",
                                applicant.is_unattended};
    return AdmitServer{applicant.name, applicant.id, namesake->id, applicant.credentials};
}

bool is_server_name(const std::string& name) {
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '.' || c == '-' || c == '_';
    };
    return !name.empty() && name.size() <= 63 && name.front() != '-' &&
           std::ranges::all_of(name, is_allowed);
}

}  // namespace quorate::consensus
