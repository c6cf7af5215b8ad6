// The verbs and options of a program as plain data. Help, manual page, reference and completion are
// all made from it, so none of them can differ from what the program accepts.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace quorate::cli {

// What the verbs do not say of themselves. A path is a verb with those above it: "restore plan".
struct Guide {
    struct Group {
        std::string title;
        std::vector<std::string> verbs;
    };
    std::string purpose;
    // The verbs that are in none are internal. Without groups, all verbs are listed.
    std::vector<Group> groups = {};
    std::vector<std::string> internal_paths = {};  // of verbs below a listed one
    // By path; the program's own have the empty one. Each is the words after the program's name.
    std::multimap<std::string, std::string> examples = {};
    std::map<std::string, std::string> synonyms = {};  // what other tools call a verb, and its path
    std::map<std::string, std::string> done_elsewhere = {};  // a verb that it lacks, and what to do
    // For completion, by path and option ("upgrade --etcd"): usual values, where others fit too.
    std::map<std::string, std::vector<std::string>> usual_values = {};
    std::vector<std::string> common_options = {};  // the reference describes them once
};

struct OptionSyntax {
    std::string name;        // "--output"; of an argument without a flag: "STORE"
    std::string short_name;  // "-o", or empty
    std::string value;       // "DURATION"; empty for a switch, and for an argument
    std::vector<std::string> choices;
    std::string help;
    std::string default_value;
    bool is_required = false;
    bool is_list = false;

    bool is_argument() const { return !name.starts_with('-'); }
};

struct VerbSyntax {
    std::string name;
    std::string path;
    std::string help;
    std::vector<OptionSyntax> options;
    std::vector<VerbSyntax> verbs;  // without the internal ones
    bool runs_alone = true;         // false: it needs one of `verbs`
};

struct ProgramSyntax {
    std::string name;  // as a person types it: "kubectl quorate"
    Guide guide;
    VerbSyntax root;
};

// Wrapped at 80 columns.
std::string help_text(const ProgramSyntax& program, const VerbSyntax& verb);
std::string manual_page(const ProgramSyntax& program);     // in roff, for section 1
std::string reference_page(const ProgramSyntax& program);  // in Markdown

// The lines that kubectl expects of a plugin: one for each word that may stand for the last of
// `words`, with a tab before its description, and then ":0" if file names fit too, or else ":4".
std::string completions(const ProgramSyntax& program, const std::vector<std::string>& words);
inline constexpr const char* completion_verb = "__complete";

// `shell`: bash, zsh or fish. The script calls `program` with completion_verb.
std::string completion_script(const std::string& shell, const std::string& program);

}  // namespace quorate::cli
