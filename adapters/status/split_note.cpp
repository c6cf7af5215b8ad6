#include "adapters/status/split_note.hpp"

#include <sstream>

#include "adapters/base/files.hpp"

namespace quorate::agent {
namespace {

constexpr const char* split_note_name = "migration-split";

}  // namespace

Result<void> write_split_note(const std::filesystem::path& volume, const SplitNote& note) {
    const std::string text = note.source + "\n" + note.advice + "\n" + note.command + "\n";
    if (read_file(volume / split_note_name).value_or(std::nullopt) == text) return {};
    return replace_file(volume / split_note_name, text);
}

Result<void> remove_split_note(const std::filesystem::path& volume) {
    return remove_tree(volume / split_note_name);
}

std::optional<Finding> split_noted_on(const std::filesystem::path& volume, Ordinal replica) {
    const auto text = read_file(volume / split_note_name).value_or(std::nullopt);
    if (!text) return std::nullopt;
    SplitNote note;
    std::istringstream lines(*text);
    for (std::string* line : {&note.source, &note.advice, &note.command})
        std::getline(lines, *line);
    Finding found;
    found.topic = Topic::risk;
    found.replica = replica;
    found.what = note.source +
                 " accepts writes again after its migration, or has done so; this cluster may be "
                 "out of date";
    found.doing = "changes neither store, because either may have clients";
    found.next_step.advice = note.advice;
    if (!note.command.empty())
        found.next_step.action = {.kind = ActionKind::run_program, .arguments = {note.command}};
    return found;
}

}  // namespace quorate::agent
