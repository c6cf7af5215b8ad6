#include "adapters/status/findings.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>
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
        if (one.command.size() > 1 && one.command[1] == "scale") return diagnosis;
    diagnosis.volumes.reset();
    for (Finding& one : diagnosis.findings)
        if (one.topic == Topic::quorum || one.topic == Topic::outage)
            one = {Topic::outage, {}, one.since, "no serving member can be reached",
                   one.doing,     dns};
    return diagnosis;
}

Finding finding_of(const Problem& problem, Ordinal self) {
    return {Topic::replica, self,         problem.since,  problem.what,
            problem.doing,  problem.step, problem.command};
}

Prompt prompt_of(const Settings& settings, const std::string& dir) {
    const std::size_t slash = settings.home.find('/');
    if (slash == std::string::npos) return {"", dir.empty() ? "" : " --dir '" + dir + "'"};
    return {settings.home.substr(slash + 1), " --namespace " + settings.home.substr(0, slash)};
}

std::string typed_at(const Prompt& prompt, const std::vector<std::string>& command) {
    std::string line;
    for (const std::string& word : command)
        line += (line.empty() ? "" : " ") + word;
    if (!line.starts_with("quorate ")) return line;
    if (prompt.statefulset.empty()) return line + prompt.flags;
    const std::string target = " " + prompt.statefulset + prompt.flags;
    if (command.size() == 3 && command[1] == "scale")
        return "kubectl scale statefulset" + target + " --replicas " + command[2];
    return "kubectl " + line.insert(std::min(line.find(" --"), line.size()), target);
}

std::string with_commands_for(const Prompt& prompt, const std::string& text) {
    const std::size_t open = text.find('`');
    const std::size_t close = open == std::string::npos ? open : text.find('`', open + 1);
    if (close == std::string::npos) return text;
    std::istringstream words(text.substr(open + 1, close - open - 1));
    const std::vector<std::string> command(std::istream_iterator<std::string>{words}, {});
    return text.substr(0, open + 1) + typed_at(prompt, command) + "`" +
           with_commands_for(prompt, text.substr(close + 1));
}

std::string headline_of(const Finding& finding) {
    return headline_of(finding, finding.replica ? named({*finding.replica}) : "cluster");
}

std::string headline_of(const Finding& finding, const std::string& subject) {
    return subject + (finding.since == Instant{} ? "" : ", since " + utc_text(finding.since)) +
           ": " + finding.what;
}

std::string next_step_of(const Finding& finding, const Prompt& prompt) {
    return with_commands_for(prompt, finding.step) +
           (finding.command.empty() || finding.step.empty() ? "" : ": ") +
           typed_at(prompt, finding.command);
}

std::string one_line_of(const Finding& finding, const Prompt& prompt) {
    return headline_of(finding) + "; Quorate: " + finding.doing +
           "; next step: " + next_step_of(finding, prompt);
}

std::vector<Notice> Announcer::news(const std::vector<Finding>& findings, const Prompt& prompt,
                                    Instant now) {
    std::vector<Notice> notices;
    auto before = std::exchange(lasting_, {});
    for (const Finding& one : findings) {
        const std::string key = std::to_string(one.replica.value_or(no_replica).value) + one.step;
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
