// The common parts of the cases that try what README.md says. They need only what tools/setup
// installs. A line `// README: WORDS` above a case names the promise or task that begins with these
// words; tests/architecture/readme.py checks that each has a case.
#pragma once

#include "tests/e2e/support/rolling_restart.hpp"
#include "tests/support/environment.hpp"

namespace quorate::e2e {

// The indented lines of the README's section with this heading, without their indentation.
inline std::vector<std::string> readme_commands(const std::string& heading) {
    std::istringstream page(text_of(variable("QUORATE_README")));
    std::vector<std::string> commands;
    bool is_inside = false;
    for (std::string line; std::getline(page, line);)
        if (line.starts_with("## "))
            is_inside = line == "## " + heading;
        else if (is_inside && line.starts_with("    "))
            commands.push_back(line.substr(4));
    if (commands.empty()) throw std::runtime_error("the README has no commands under " + heading);
    return commands;
}

struct Readme : RollingRestart {
    // Throws if the command fails.
    nlohmann::json json_of(Words words) {
        words.insert(words.end(), {"--output", "json"});
        const Ran ran = cluster().command(words);
        if (ran.status != 0) throw std::runtime_error(words.front() + " failed: " + ran.err);
        return nlohmann::json::parse(ran.out);
    }
    std::string value_of(const std::string& key) {
        const auto answer = cluster().serving_client()->get(key, seconds(30));
        return std::get<std::optional<std::string>>(answer).value_or("absent");
    }
    // The commands that the agents gave, by the first word of each: "add", "compare", "promote" or
    // "remove". Repeated attempts count once.
    Words membership_commands() {
        std::istringstream lines(cluster().command({"explain", "--last", "10000"}).out);
        Words commands;
        for (std::string line; std::getline(lines, line);) {
            std::string label, id, verb;
            std::istringstream(line) >> label >> id >> verb;
            const bool is_of_membership =
                verb == "add" || verb == "compare" || verb == "promote" || verb == "remove";
            if (label == "command" && is_of_membership &&
                (commands.empty() || commands.back() != verb))
                commands.push_back(verb);
        }
        return commands;
    }
    std::string store() const { return "file://" + (scratch / "store").string(); }
    void enable_backup() {
        std::filesystem::create_directory(scratch / "store");
        must({"backup", "enable", store()});
        cluster().await("a current backup", [&] {
            return cluster().status().value("/backup/state"_json_pointer, "") == "current";
        });
    }
};

}  // namespace quorate::e2e
