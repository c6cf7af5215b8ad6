#include <algorithm>
#include <utility>

#include "tools/cli/syntax.hpp"

namespace quorate::cli {
namespace {

constexpr const char* with_files = ":0\n";
constexpr const char* without_files = ":4\n";

constexpr const char* bash_script = R"(_@_complete() {
    local line program=${1/#\~/$HOME}
    type -P "$program" >/dev/null || program=@ # it is an alias
    COMPREPLY=()
    while IFS=$'\t' read -r line _; do
        case $line in
            :0) compopt -o default 2>/dev/null ;;
            :*) ;;
            *=) COMPREPLY+=("$line"); compopt -o nospace 2>/dev/null ;;
            *) COMPREPLY+=("$line") ;;
        esac
    done < <("$program" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _@_complete @
)";

constexpr const char* zsh_script = R"(#compdef @
_@() {
    local -a lines=("${(f)$("${words[1]/#\~/$HOME}" __complete "${words[2,CURRENT][@]}" 2>/dev/null)}")
    local -a choices=("${lines[1,-2][@]/$'\t'/:}")
    if (($#lines > 1)); then
        if [[ $lines[1] == *= ]]; then _describe @ choices -S ''; else _describe @ choices; fi
    elif [[ $lines[-1] == :0 ]]; then
        compset -P '--*='
        compset -P 'file://'
        _files
    fi
}
(($+functions[compdef])) || { autoload -Uz compinit && compinit; }
if [[ $funcstack[1] == _@ ]]; then _@; else compdef _@ @; fi
)";

constexpr const char* fish_script = R"(function __@_complete
    set -l words (commandline --tokenize --cut-at-cursor --current-process)
    set -l current (commandline --cut-at-cursor --current-token)
    set -l lines ($words[1] __complete $words[2..-1] "$current" 2>/dev/null)
    string match --invert ':*' -- $lines
    if test "$lines[-1]" = :0
        set -l option (string match --regex -- '^(?:--[^=]*=)?(?:file://)?' "$current")
        for path in (__fish_complete_path (string sub --start (string length -- "x$option") -- "$current"))
            echo "$option$path"
        end
    end
end
complete --command @ --no-files --arguments '(__@_complete)'
)";

bool may_be_a_path(const OptionSyntax& option) {
    const std::string& kind = option.is_argument() ? option.name : option.value;
    return std::ranges::any_of(std::initializer_list<const char*>{"FILE", "DIR", "PATH", "SOURCE"},
                               [&](const char* word) { return kind.find(word) != kind.npos; });
}

// The words with "--option=value" as two.
struct Typed {
    std::vector<std::string> words;
    std::string joined;  // "--option=" of the last word, where the shell replaces that too
};

// bash makes a word of each "="; the other shells do not.
Typed with_values_apart(const std::vector<std::string>& words) {
    Typed typed;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const std::string& word = words[i];
        const bool is_last = i + 1 == words.size();
        const std::size_t equals = word.starts_with("--") ? word.find('=') : word.npos;
        if (word == "=" && i > 0 && words[i - 1].starts_with("--")) {
            if (is_last) typed.words.emplace_back();
        } else if (is_last && equals != word.npos) {
            typed.words.insert(typed.words.end(),
                               {word.substr(0, equals), word.substr(equals + 1)});
            typed.joined = word.substr(0, equals + 1);
        } else {
            typed.words.push_back(word);
        }
    }
    return typed;
}

}  // namespace

std::string completions(const ProgramSyntax& program, const std::vector<std::string>& typed) {
    const auto [words, joined] = with_values_apart(typed);
    const VerbSyntax* verb = &program.root;
    const OptionSyntax* open = nullptr;  // its value comes next
    for (std::size_t i = 0; i + 1 < words.size(); ++i) {
        if (std::exchange(open, nullptr) != nullptr || (i == 0 && words[i] == "help")) continue;
        for (const OptionSyntax& option : verb->options)
            if (!option.value.empty() && !words[i].empty() &&
                (option.name == words[i] || option.short_name == words[i]))
                open = &option;
        const auto below = std::ranges::find(verb->verbs, words[i], &VerbSyntax::name);
        if (below != verb->verbs.end()) verb = &*below;
    }
    const std::string begun = words.empty() ? "" : words.back();
    std::string lines;
    const auto offer = [&, &joined = joined](const std::string& word, const std::string& help) {
        if (word.starts_with(begun))
            lines += joined + word + (help.empty() ? "" : "\t" + help) + "\n";
    };
    const auto offer_values = [&](const OptionSyntax& option) {
        const auto usual = program.guide.usual_values.find(verb->path + " " + option.name);
        const bool is_open = usual != program.guide.usual_values.end();
        for (const std::string& value : is_open ? usual->second : option.choices)
            offer(value, "");
    };
    if (open != nullptr) {
        offer_values(*open);
        return lines + (may_be_a_path(*open) ? with_files : without_files);
    }
    bool takes_path = false;
    for (const VerbSyntax& below : verb->verbs)
        offer(below.name, below.help);
    for (const OptionSyntax& option : verb->options) {
        if (!option.is_argument() && begun.starts_with('-')) offer(option.name, option.help);
        if (!option.is_argument()) continue;
        takes_path |= may_be_a_path(option) && !begun.starts_with('-');
        offer_values(option);
    }
    return lines + (takes_path ? with_files : without_files);
}

// In the scripts, "@" stands for the program, except in "[@]".
std::string completion_script(const std::string& shell, const std::string& program) {
    std::string script;
    for (const char* at = shell == "bash"  ? bash_script
                          : shell == "zsh" ? zsh_script
                                           : fish_script;
         *at != '\0'; ++at)
        script += *at == '@' && !script.ends_with('[') ? program : std::string(1, *at);
    return script;
}

}  // namespace quorate::cli
