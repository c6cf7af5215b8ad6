#include <algorithm>
#include <utility>

#include "adapters/base/spelling.hpp"
#include "tools/cli/syntax.hpp"

namespace quorate::cli {
namespace {

constexpr const char* with_files = ":0\n";
constexpr const char* without_files = ":4\n";

constexpr const char* bash_script = R"(_@_complete() {
    local line
    COMPREPLY=()
    while IFS=$'\t' read -r line _; do
        case $line in
            :0) compopt -o default 2>/dev/null ;;
            :*) ;;
            *) COMPREPLY+=("$line") ;;
        esac
    done < <("$1" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _@_complete @
)";

constexpr const char* zsh_script = R"(#compdef @
_@() {
    local -a lines=("${(f)$("$words[1]" __complete "${words[2,CURRENT][@]}" 2>/dev/null)}")
    local -a choices=("${lines[1,-2][@]/$'\t'/:}")
    if (($#lines > 1)); then
        _describe @ choices
    elif [[ $lines[-1] == :0 ]]; then
        _files
    fi
}
if [[ $funcstack[1] == _@ ]]; then _@; else compdef _@ @; fi
)";

constexpr const char* fish_script = R"(function __@_complete
    set -l words (commandline --tokenize --cut-at-cursor --current-process)
    set -l current (commandline --cut-at-cursor --current-token)
    set -l lines ($words[1] __complete $words[2..-1] "$current" 2>/dev/null)
    string match --invert ':*' -- $lines
    if test "$lines[-1]" = :0
        __fish_complete_path "$current"
    end
end
complete --command @ --no-files --arguments '(__@_complete)'
)";

bool may_be_a_path(const OptionSyntax& option) {
    const std::string& kind = option.is_argument() ? option.name : option.value;
    return std::ranges::any_of(std::initializer_list<const char*>{"FILE", "DIR", "PATH", "SOURCE"},
                               [&](const char* word) { return kind.find(word) != kind.npos; });
}

}  // namespace

std::string completions(const ProgramSyntax& program, const std::vector<std::string>& words) {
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
    const auto offer = [&](const std::string& word, const std::string& help) {
        if (word.starts_with(begun)) lines += word + (help.empty() ? "" : "\t" + help) + "\n";
    };
    if (open != nullptr) {
        for (const std::string& choice : open->choices)
            offer(choice, "");
        return lines + (may_be_a_path(*open) ? with_files : without_files);
    }
    bool takes_path = false;
    for (const VerbSyntax& below : verb->verbs)
        offer(below.name, below.help);
    for (const OptionSyntax& option : verb->options) {
        if (!option.is_argument() && begun.starts_with('-')) offer(option.name, option.help);
        if (!option.is_argument()) continue;
        takes_path |= may_be_a_path(option) && !begun.starts_with('-');
        for (const std::string& choice : option.choices)
            offer(choice, "");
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

std::string near_word(const std::string& word, const std::vector<std::string>& known) {
    const std::size_t letters = word.size() - std::min(word.size(), word.find_first_not_of('-'));
    const std::string best = nearest(word, known);
    if (!best.empty() && edit_distance(word, best) <= (letters >= 5 ? 2U : letters >= 3 ? 1U : 0U))
        return best;
    const auto is_longer = [&](const std::string& one) { return one.starts_with(word); };
    return letters >= 3 && std::ranges::count_if(known, is_longer) == 1
               ? *std::ranges::find_if(known, is_longer)
               : "";
}

}  // namespace quorate::cli
