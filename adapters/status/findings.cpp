#include "adapters/status/findings.hpp"

#include <utility>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/status/unresolved.hpp"

namespace quorate::agent {

Diagnosis diagnosis_of(const State& state, const std::map<std::uint32_t, MemberStatus>& latest) {
    Diagnosis diagnosis = diagnose(state);
    const std::string dns = unresolved_step(state.facts, latest);
    if (dns.empty()) return diagnosis;
    // The name of a replica that is scaled away does not resolve either.
    for (const Finding& one : findings_of(diagnosis))
        if (one.next_step.is(ActionKind::scale)) return diagnosis;
    diagnosis.volumes.reset();
    for (Finding& one : diagnosis.findings)
        if (one.topic == Topic::quorum || one.topic == Topic::outage)
            one = {Topic::outage, {},   one.since, "no serving member can be reached",
                   one.doing,     {dns}};
    return diagnosis;
}

std::string headline_of(const Finding& finding) {
    return headline_of(finding, finding.replica ? named({*finding.replica}) : "cluster");
}

std::string headline_of(const Finding& finding, const std::string& subject) {
    return subject + (finding.since == Instant{} ? "" : ", since " + utc_text(finding.since)) +
           ": " + finding.what;
}

std::string one_line_of(const Finding& finding, const Prompt& prompt) {
    return headline_of(finding) + "; Quorate: " + finding.doing +
           "; next step: " + spell(prompt, finding.next_step);
}

std::vector<Notice> Announcer::news(const std::vector<Finding>& findings, const Prompt& prompt,
                                    Instant now) {
    std::vector<Notice> notices;
    auto before = std::exchange(lasting_, {});
    for (const Finding& one : findings) {
        const std::string key =
            std::to_string(one.replica.value_or(no_replica).value) + one.next_step.advice;
        Lasting& lasting = before.try_emplace(key, Lasting{now}).first->second;
        if (now >= lasting.since + patience && !std::exchange(lasting.announced, true)) {
            const bool is_work = one.topic == Topic::work;
            notices.push_back({is_work ? Notice::Kind::normal : Notice::Kind::warning,
                               Notice::About::cluster, is_work ? "Working" : "Problem",
                               one_line_of(one, prompt)});
        }
        lasting_[key] = lasting;
    }
    return notices;
}

}  // namespace quorate::agent
