#include "tools/quorate/restore/stored_selection.hpp"

#include <array>
#include <nlohmann/json.hpp>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/text.hpp"
#include "tools/cli/printable.hpp"

namespace quorate::cli {
namespace {

constexpr std::array selection_kinds{KeySelection::Kind::key, KeySelection::Kind::prefix,
                                     KeySelection::Kind::kube_namespace};

// A string of JSON holds only UTF-8.
nlohmann::json json_of_bytes(const std::string& bytes) {
    return is_utf8(bytes) ? nlohmann::json(bytes) : nlohmann::json{{"base64", to_base64(bytes)}};
}

std::optional<std::string> bytes_in_json(const nlohmann::json& json) {
    if (json.is_string()) return json.get<std::string>();
    if (!json.contains("base64") || !json["base64"].is_string()) return std::nullopt;
    return from_base64(json["base64"].get<std::string>());
}

std::filesystem::path selection_file(const machine::Layout& layout) {
    return layout.cluster() / "restore-selection.json";
}

}  // namespace

Result<void> write_selection(const machine::Layout& layout,
                             const PartialRestoreArguments& arguments) {
    nlohmann::json json = {{"--overwrite", arguments.overwrite}, {"--exact", arguments.exact}};
    if (const auto& selection = arguments.selection)
        json[selection_option(selection->kind)] = json_of_bytes(selection->name);
    if (arguments.undone) json["--undo"] = *arguments.undone;
    if (arguments.kube_prefix) json["--kube-prefix"] = json_of_bytes(*arguments.kube_prefix);
    for (const std::string& key : arguments.further_keys)
        json["further_keys"].push_back(json_of_bytes(key));
    return replace_file(selection_file(layout), json_lines(json) + "\n");
}

Result<PartialRestoreArguments> read_selection(const machine::Layout& layout) {
    const auto text = QUORATE_TRY(read_file(selection_file(layout)));
    nlohmann::json json = json_in(text.value_or(""));
    if (json.is_object()) {
        PartialRestoreArguments arguments{std::nullopt, json["--overwrite"] == true};
        for (const KeySelection::Kind kind : selection_kinds)
            if (const auto name = bytes_in_json(json[selection_option(kind)]))
                arguments.selection = {kind, *name};
        arguments.kube_prefix = bytes_in_json(json["--kube-prefix"]);
        arguments.exact = json["--exact"] == true;
        if (json["--undo"].is_number_integer())
            arguments.undone = json["--undo"].get<std::int64_t>();
        // A key that is damaged here changes the plan id, so `apply` refuses the plan.
        for (const nlohmann::json& key : json["further_keys"])
            arguments.further_keys.insert(bytes_in_json(key).value_or(""));
        if (arguments.is_partial() && check_partial_restore_options(arguments)) return arguments;
    }
    return refused("is missing or damaged; run quorate restore plan", selection_file(layout));
}

}  // namespace quorate::cli
