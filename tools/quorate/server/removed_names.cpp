#include "tools/quorate/server/removed_names.hpp"

#include <algorithm>
#include <sstream>

#include "adapters/server/peers/calls.hpp"
#include "adapters/server/shared_files.hpp"

namespace quorate::cli {
namespace {

// This is no path, so no server makes a copy of the text.
constexpr const char* removed_names_file = "servers:removed";
constexpr std::size_t removed_names_max = 32;
constexpr int noting_attempts_max = 3;
constexpr Span noting_deadline = seconds(3);

// The oldest first.
std::vector<std::string> removed_names_in(const consensus::SharedState& state) {
    const auto file =
        std::ranges::find(state.files, removed_names_file, &consensus::SharedFile::name);
    std::istringstream text(file == state.files.end() ? "" : file->text);
    std::vector<std::string> names;
    for (std::string name; text >> name;)
        names.push_back(name);
    return names;
}

Result<consensus::SharedFiles> files_with_removed_name(const consensus::SharedState& state,
                                                       const std::string& name) {
    std::vector<std::string> names = removed_names_in(state);
    names.push_back(name);
    if (names.size() > removed_names_max) names.erase(names.begin());
    machine::SharedTexts texts;
    for (const auto& [file, text] : state.files)
        texts[file] = text;
    std::string& list = texts[removed_names_file];
    list.clear();
    for (const std::string& one : names)
        list += one + "\n";
    return servers::shared_files_of(texts);
}

}  // namespace

bool is_removed_name(const consensus::SharedState& state, const std::string& name) {
    return std::ranges::count(removed_names_in(state), name) > 0;
}

void note_removed_name(const machine::Layout& layout, consensus::SharedState state,
                       const std::string& name) {
    for (int attempt = 0; attempt < noting_attempts_max && !is_removed_name(state, name);
         ++attempt) {
        const auto files = files_with_removed_name(state, name);
        if (!files) return;
        const auto reply = servers::ask_change(
            layout, consensus::WriteFiles{state.files_revision, *files}, noting_deadline);
        if (!reply || !reply->state || reply->state->files_revision == state.files_revision) return;
        state = *reply->state;
    }
}

}  // namespace quorate::cli
