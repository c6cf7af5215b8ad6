// What a pod of a virtual cluster does with the data and the CA that it finds. `vcluster delete`
// leaves both in a namespace that stays, and the next virtual cluster of that name may belong to
// another tenant. Only a person knows that.
//
// A volume and the Secret of the CA each have a mark of the installation that last used them. The
// mark also names the object that held it, because a restored namespace has new UIDs throughout.
#pragma once

#include <optional>
#include <string>

namespace quorate {

// UIDs. Either object may be created again while the virtual cluster exists, but not both at once.
struct Installation {
    std::string statefulset;
    std::string service;  // empty: there is none
    bool operator==(const Installation&) const = default;
};

struct InstallationMark {
    Installation installation;
    std::string holder;  // UID of the volume's claim, or of the Secret
    bool operator==(const InstallationMark&) const = default;
};

// A volume with data of Quorate, or the Secret of the CA.
struct Remains {
    std::string holder;
    std::optional<InstallationMark> mark = {};  // earlier releases made none
    bool is_older = false;                      // than both objects of the installation
};

enum class FormerDataChoice { none, keep, set_aside };

struct InstallationFacts {
    Installation installation;
    bool was_changed = false;  // the spec of the StatefulSet, since its creation
    FormerDataChoice choice = FormerDataChoice::none;
    bool is_first_replica = false;
    std::optional<Remains> volume = {};
    std::optional<Remains> authority = {};
};

inline bool is_of_former_installation(const std::optional<Remains>& remains,
                                      const InstallationFacts& facts) {
    if (!remains) return false;
    // An upgrade to a release that makes marks changes the StatefulSet.
    if (!remains->mark)
        return remains->is_older && (!facts.was_changed || facts.choice != FormerDataChoice::none);
    const Installation& marked = remains->mark->installation;
    const Installation& present = facts.installation;
    return remains->mark->holder == remains->holder && marked.statefulset != present.statefulset &&
           (present.service.empty() || marked.service != present.service);
}

enum class InstallationStep {
    start,
    ask_person,
    set_volume_aside,
    remove_authority,  // and the record
    await_first_replica,
};

// Only replica 0 removes the shared objects. A second replica could remove the new ones.
inline InstallationStep next_installation_step(const InstallationFacts& facts) {
    using enum InstallationStep;
    const bool volume_is_former = is_of_former_installation(facts.volume, facts);
    if (!volume_is_former && !is_of_former_installation(facts.authority, facts)) return start;
    if (facts.choice == FormerDataChoice::none) return ask_person;
    if (facts.choice == FormerDataChoice::keep) return start;
    if (volume_is_former) return set_volume_aside;
    return facts.is_first_replica ? remove_authority : await_first_replica;
}

}  // namespace quorate
