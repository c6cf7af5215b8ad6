#include <algorithm>
#include <cctype>
#include <sstream>
#include <utility>

#include "tools/cli/syntax.hpp"
#include "tools/cli/wrap.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t page_width = 100;
constexpr std::size_t verb_column = 17;
constexpr std::size_t option_column = 26;

std::string help_row(const std::string& term, const std::string& text, std::size_t column) {
    std::string line = "  " + term;
    std::string above;
    if (line.size() + 2 > column) above = std::exchange(line, "") + "\n";
    line.resize(column, ' ');
    return above + wrapped(line, text, column, terminal_width);
}

std::string as_sentence(std::string text) {
    if (text.empty() || text.ends_with('.')) return text;
    text.front() = static_cast<char>(std::toupper(text.front()));
    return text + ".";
}

std::string command_of(const ProgramSyntax& program, const std::string& words) {
    return words.empty() ? program.name : program.name + " " + words;
}

std::string term_of(const OptionSyntax& option) {
    return (option.short_name.empty() ? "" : option.short_name + ", ") + option.name +
           (option.value.empty() ? "" : " " + option.value);
}

std::string description_of(const OptionSyntax& option) {
    std::string text = option.help;
    const auto is_named = [&](const std::string& word) { return text.find(word) != text.npos; };
    if (!std::ranges::all_of(option.choices, is_named))
        for (const std::string& choice : option.choices)
            text += (choice == option.choices.front() ? "; one of " : ", ") + choice;
    return option.default_value.empty() ? text : text + "; default: " + option.default_value;
}

std::string synopsis_of(const ProgramSyntax& program, const VerbSyntax& verb) {
    std::string line = command_of(program, verb.path);
    if (!verb.verbs.empty()) line += verb.runs_alone ? " [COMMAND]" : " COMMAND";
    for (const OptionSyntax& option : verb.options) {
        const std::string name = option.name + (option.is_list ? "..." : "");
        if (option.is_argument())
            line += option.is_required ? " " + name : " [" + name + "]";
        else if (option.is_required)
            line += " " + option.name + " " + option.value;
    }
    return line + " [OPTIONS]";
}

std::vector<std::string> examples_of(const ProgramSyntax& program, const VerbSyntax& verb) {
    std::vector<std::string> lines;
    for (const auto& [path, words] : program.guide.examples)
        if (path == verb.path) lines.push_back(command_of(program, words));
    return lines;
}

struct VerbGroup {
    std::string title;
    std::vector<const VerbSyntax*> verbs;
};

std::vector<VerbGroup> groups_below(const ProgramSyntax& program, const VerbSyntax& verb) {
    std::vector<VerbGroup> groups;
    if (verb.path.empty())
        for (const auto& [title, names] : program.guide.groups) {
            groups.push_back({title, {}});
            for (const std::string& name : names)
                for (const VerbSyntax& one : verb.verbs)
                    if (one.name == name) groups.back().verbs.push_back(&one);
        }
    if (!groups.empty() || verb.verbs.empty()) return groups;
    groups.push_back({"Commands", {}});
    for (const VerbSyntax& one : verb.verbs)
        groups.back().verbs.push_back(&one);
    return groups;
}

// How one format writes the parts of a reference.
struct Markup {
    std::string (*heading)(const std::string&);
    std::string (*subheading)(const std::string&);
    std::string (*paragraph)(const std::string&);
    std::string (*commands)(const std::vector<std::string>&);
    std::string (*option)(const std::string& term, const std::string& description);
};

class Reference {
  public:
    Reference(const ProgramSyntax& program, const Markup& markup)
        : program_(program), markup_(markup) {}

    std::string text() {
        text_ = markup_.paragraph(program_.guide.purpose) +
                markup_.commands(examples_of(program_, program_.root));
        for (const VerbGroup& group : groups_below(program_, program_.root)) {
            text_ += markup_.heading(group.title);
            for (const VerbSyntax* verb : group.verbs)
                add(*verb);
        }
        text_ += markup_.heading("Common options");
        for (const auto& [name, option] : common_)
            text_ += markup_.option(term_of(option), option.help);
        return text_;
    }

  private:
    void add(const VerbSyntax& verb) {
        if (verb.runs_alone) {
            std::vector<std::string> lines = examples_of(program_, verb);
            lines.insert(lines.begin(), synopsis_of(program_, verb));
            std::string options, common;
            for (const OptionSyntax& option : verb.options) {
                if (std::ranges::count(program_.guide.common_options, option.name) == 0) {
                    options += markup_.option(term_of(option), description_of(option));
                    continue;
                }
                common_.emplace(option.name, option);
                common = " It takes the common options.";
            }
            text_ += markup_.subheading(verb.path) +
                     markup_.paragraph(as_sentence(verb.help) + common) + markup_.commands(lines) +
                     options;
        }
        for (const VerbSyntax& below : verb.verbs)
            add(below);
    }

    const ProgramSyntax& program_;
    const Markup& markup_;
    std::string text_;
    std::map<std::string, OptionSyntax> common_;
};

// roff(7): "\&" keeps a line from being read as a request, and "\-" is a hyphen that can be typed.
std::string roff_line(const std::string& text) {
    std::string line = "\\&";
    for (const char letter : text)
        line += letter == '-' ? "\\-" : letter == '\\' ? "\\e" : std::string(1, letter);
    return line + "\n";
}

std::string file_name_of(const ProgramSyntax& program) {
    std::string name = program.name;
    std::ranges::replace(name, ' ', '-');
    return name;
}

}  // namespace

std::string help_text(const ProgramSyntax& program, const VerbSyntax& verb) {
    std::string text = wrapped("", as_sentence(verb.help), 0, terminal_width) + "\n" +
                       wrapped("Usage: ", synopsis_of(program, verb), 9, terminal_width);
    for (const VerbGroup& group : groups_below(program, verb)) {
        text += "\n" + group.title + ":\n";
        for (const VerbSyntax* one : group.verbs)
            text += help_row(one->name, one->help, verb_column);
    }
    if (!verb.options.empty()) text += "\nOptions:\n";
    for (const OptionSyntax& option : verb.options)
        text += help_row(term_of(option), description_of(option), option_column);
    const std::vector<std::string> examples = examples_of(program, verb);
    if (!examples.empty()) text += "\nExamples:\n";
    for (const std::string& example : examples)
        text += "  " + example + "\n";
    if (verb.verbs.empty()) return text;
    return text + "\n" + command_of(program, verb.path) + " COMMAND --help describes a command.\n";
}

std::string manual_page(const ProgramSyntax& program) {
    static const Markup roff{[](const std::string& title) { return ".SH\n" + roff_line(title); },
                             [](const std::string& title) { return ".SS\n" + roff_line(title); },
                             [](const std::string& text) { return ".PP\n" + roff_line(text); },
                             [](const std::vector<std::string>& lines) {
                                 std::string text = ".PP\n.RS 4\n.nf\n";
                                 for (const std::string& line : lines)
                                     text += roff_line(line);
                                 return text + ".fi\n.RE\n";
                             },
                             [](const std::string& term, const std::string& description) {
                                 return ".TP\n.B " + roff_line(term) + roff_line(description);
                             }};
    const std::string name = file_name_of(program);
    return ".TH " + name + " 1\n.ad l\n.nh\n.SH NAME\n" + name +
           " \\- runs etcd and keeps it quorate\n.SH DESCRIPTION\n" +
           Reference(program, roff).text();
}

std::string reference_page(const ProgramSyntax& program) {
    static const Markup markdown{
        [](const std::string& title) { return "\n## " + title + "\n"; },
        [](const std::string& title) { return "\n### " + title + "\n"; },
        [](const std::string& text) { return "\n" + wrapped("", text, 0, page_width); },
        [](const std::vector<std::string>& lines) {
            std::string text = "\n";
            for (const std::string& line : lines)
                text += "    " + line + "\n";
            return text + "\n";
        },
        [](const std::string& term, const std::string& description) {
            return wrapped("- `" + term + "`: ", description, 2, page_width);
        }};
    std::string text = "# " + program.name + "\n\n<!-- Printed by `" + program.name +
                       " help --format markdown`. Do not edit. -->\n" +
                       Reference(program, markdown).text();
    for (std::size_t at = 0; (at = text.find("\n\n\n", at)) != text.npos;)
        text.erase(at, 1);
    return text;
}

}  // namespace quorate::cli
