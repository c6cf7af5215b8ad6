// How a verb that changes something ends: it says whether it has changed anything, in text or with
// --output json (docs/reference/commands.md#commands-that-change-something).
//
//     runs_change(verb, [arguments]() -> Result<Outcome> {
//         if (is_off) return unchanged("the backup is off already");
//         std::cout << "stopping the backup" << std::endl;
//         return changed("the backup is off").with("store", store);
//     });
//
// The verb prints its progress on std::cout, in both formats. With --output json, all of that goes
// to stderr, and stdout gets one object, also if the verb or its command line fails.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

struct Outcome {
    bool has_changed = false;
    // The last line of the text. Empty: the verb has printed that line itself.
    std::string message = {};
    nlohmann::json fields = nlohmann::json::object();  // only in JSON
    bool was_asked_to_change = true;
    bool is_message_only_in_json = false;  // the verb's own text must end with another line

    [[nodiscard]] Outcome with(const std::string& name, nlohmann::json value) const;
};

Outcome changed(std::string message = "");
// changed(), unless `done` is a failure.
Result<Outcome> as_change(const Result<void>& done);
// The text ends with "nothing was changed", so `message` need not say that.
Outcome unchanged(std::string message = "");
// Of a use of the verb that only prints, such as that with --plan. The text gets no further line.
Outcome listing();

// In place of Verb::runs. Adds the option --output.
void runs_change(const Verb& verb, const std::function<Result<Outcome>()>& act);

// For a verb that is about to replace this process with another Quorate. True: that one must be
// given --output json, and it prints the object.
bool hand_over_json_outcome();

// The rest is for run_program.

// The help of the option that runs_change adds, by which such a verb is known.
inline constexpr const char* change_output_help =
    "text, or json for one object that says whether anything changed";

// Sends stdout to stderr, also that of child processes, until end_json_outcome.
void begin_json_outcome();
// Prints the object, if begin_json_outcome was called. `code`: the exit code for `status`.
void end_json_outcome(const Result<int>& status, int code);

}  // namespace quorate::cli
