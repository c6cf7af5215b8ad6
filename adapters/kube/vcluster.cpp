#include "adapters/kube/vcluster.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

namespace quorate::kube {

bool is_of_vcluster(const Json& statefulset) {
    return text_field(statefulset, "/spec/selector/matchLabels/app") == "vcluster";
}

std::string with_own_stores(const std::string& text, const Names& names) {
    constexpr std::string_view placeholder = "{cluster}";
    if (!text.contains(placeholder)) return text;
    Json file = json_in(text);
    if (!file.is_object()) return text;
    for (const char* key : {"store", "former_store", "QUORATE_BEGIN_FROM"})
        if (file.contains(key) && file[key].is_string())
            boost::replace_all(file[key].get_ref<std::string&>(), placeholder,
                               names.space + "/" + names.statefulset);
    return json_line(file);
}

std::map<std::string, std::string> config_files_in_vcluster(const Json& statefulset) {
    constexpr std::string_view prefix = "quorate/file.";
    const Names names{text_field(statefulset, "/metadata/name"),
                      text_field(statefulset, "/metadata/namespace")};
    std::map<std::string, std::string> files;
    // The name in an annotation's key has no slash.
    for (const auto& [key, text] :
         field(statefulset, "/spec/template/metadata/annotations").items())
        if (key.starts_with(prefix) && text.is_string())
            files[key.substr(prefix.size())] = with_own_stores(text.get<std::string>(), names);
    return files;
}

// Helm does not record where a chart came from, so a release's chart is named only as CHART.
ValuesCommand command_for_values(const Names& names, bool is_in_vcluster) {
    const std::string space = names.space.empty() ? "" : " --namespace " + names.space;
    if (!is_in_vcluster)
        return {"helm upgrade " + names.statefulset + " CHART" + space + " --reuse-values", ""};
    return {
        "helm template quorate-vcluster-*.tgz --values vcluster.yaml --values settings.yaml "
        ">quorate.yaml",
        "; then run vcluster create " + names.statefulset + space +
            " --upgrade --values vcluster.yaml --values quorate.yaml "
            "(docs/kubernetes/vcluster.md#settings)"};
}

}  // namespace quorate::kube
