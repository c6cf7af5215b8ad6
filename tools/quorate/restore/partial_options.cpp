#include "tools/quorate/restore/partial_options.hpp"

#include <algorithm>
#include <functional>

#include "adapters/revisions/kube_roots.hpp"
#include "tools/quorate/print/key_text.hpp"

namespace quorate::cli {

const char* selection_option(KeySelection::Kind kind) {
    switch (kind) {
        case KeySelection::Kind::key:
            return "--key";
        case KeySelection::Kind::prefix:
            return "--prefix";
        case KeySelection::Kind::kube_namespace:
            return "--kube-namespace";
    }
    return "";
}

std::string selection_text(const PartialRestoreArguments& arguments) {
    const std::string undo = arguments.undone ? "--undo " + std::to_string(*arguments.undone) : "";
    if (!arguments.selection) return undo;
    std::string further;
    for (const std::string& key : arguments.further_keys)
        further += " --key " + key_as_word(key);
    return selection_option(arguments.selection->kind) +
           (" " + key_as_word(arguments.selection->name)) + further +
           (arguments.kube_prefix ? " --kube-prefix " + key_as_word(*arguments.kube_prefix) : "") +
           (undo.empty() ? "" : " " + undo);
}

void add_partial_restore_options(const Verb& verb, PartialRestoreArguments& arguments) {
    const auto add = [&](KeySelection::Kind kind, const std::string& what) {
        const std::function<void(const std::string&)> take = [&arguments,
                                                              kind](const std::string& name) {
            if (arguments.selection && kind == KeySelection::Kind::key)
                arguments.further_keys.insert(name);
            else
                arguments.selection = KeySelection{kind, name};
        };
        return verb.add_option(
            selection_option(kind), take,
            "restore only " + what + ", while the cluster runs; default: as before the deletion");
    };
    add(KeySelection::Kind::key, "this key (repeat it for more keys)").repeatable();
    add(KeySelection::Kind::prefix, "the keys with this prefix").excludes({"--key"});
    add(KeySelection::Kind::kube_namespace, "this Kubernetes namespace and its objects")
        .excludes({"--key", "--prefix"});
    verb.add_option("--undo", arguments.undone,
                    "take back what this revision changed or deleted, and keep all later writes; "
                    "one of these three limits the keys");
    verb.add_flag("--overwrite", arguments.overwrite,
                  "with --key, --prefix or --kube-namespace: also replace keys that exist with "
                  "another value");
    verb.add_flag("--exact", arguments.exact,
                  "with --prefix and a moment: all its keys become as they were; overwrites keys, "
                  "and deletes later ones");
    verb.add_option(
        "--kube-prefix",
        [&arguments](const std::string& prefix) { arguments.kube_prefix = prefix; },
        "with --kube-namespace: the --etcd-prefix of its API server, if several control planes "
        "share this etcd");
}

Result<void> check_partial_restore_options(const PartialRestoreArguments& arguments) {
    const auto& selection = arguments.selection;
    if (arguments.undone && *arguments.undone < 2)
        return refused("needs the revision of a write; the command history lists them", "--undo");
    if (arguments.undone && (arguments.overwrite || arguments.exact))
        return refused(
            "keeps later writes, so it excludes --overwrite and --exact; to replace later writes, "
            "give --revision " +
                std::to_string(*arguments.undone - 1) + " instead",
            "--undo");
    if (!selection && arguments.overwrite)
        return refused("needs --key, --prefix or --kube-namespace", "--overwrite");
    if (arguments.exact && (!selection || selection->kind != KeySelection::Kind::prefix))
        return refused("needs --prefix, such as --prefix /tenant-a/", "--exact");
    if (arguments.exact && !selection->name.ends_with('/'))
        return refused(
            "needs a --prefix that ends with a slash, so that /t1 does not also delete keys of "
            "/t10",
            "--exact");
    if (const auto& prefix = arguments.kube_prefix) {
        if (!selection || selection->kind != KeySelection::Kind::kube_namespace)
            return refused("needs --kube-namespace", "--kube-prefix");
        const auto depth =
            static_cast<std::size_t>(std::ranges::count(kube_root_of_prefix(*prefix), '/'));
        if (prefix->empty() || depth > KubeRoots::depth_max)
            return refused(
                "needs the --etcd-prefix of an API server, such as /tenant-a, with at most " +
                    std::to_string(KubeRoots::depth_max - 1) + " parts",
                "--kube-prefix");
    }
    if (!selection) return {};
    if (selection->name.empty()) return refused("needs a value", selection_option(selection->kind));
    if (selection->kind == KeySelection::Kind::kube_namespace &&
        selection->name.find('/') != std::string::npos)
        return refused("needs the name of a namespace, such as prod", "--kube-namespace");
    return {};
}

std::string partial_restore_options(const PartialRestoreArguments& arguments) {
    if (!arguments.is_partial()) return {};
    return " " + selection_text(arguments) + (arguments.overwrite ? " --overwrite" : "") +
           (arguments.exact ? " --exact" : "");
}

}  // namespace quorate::cli
