#include "adapters/process/etcd_binary.hpp"

#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <sstream>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/process/classify.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;

Result<std::string> output_of(const fs::path& program, std::vector<std::string> words) {
    words.insert(words.begin(), fs::path(".") / program);  // never one from PATH
    // The ETCD_... variables of this shell do not apply to the agents.
    auto output = quorate::output_of({.command = words, .inherits_variables = false}, seconds(20));
    if (output) return std::move(*output);
    return refused("cannot be started (" + output.error().message() +
                       "); specify a working etcd with --etcd PATH",
                   program);
}

}  // namespace

std::optional<fs::path> in_path(const std::string& name) {
    const char* path = std::getenv("PATH");
    std::istringstream folders(path == nullptr ? "" : path);
    for (std::string folder; std::getline(folders, folder, ':');) {
        const fs::path candidate = fs::path(folder) / name;
        std::error_code error;
        if (fs::is_regular_file(candidate, error) && ::access(candidate.c_str(), X_OK) == 0)
            return fs::absolute(candidate, error);
    }
    return std::nullopt;
}

// tools/release and tools/image put them there.
std::vector<EtcdBinary> bundled_etcds() {
    std::vector<fs::path> paths{own_directory() / "etcd"};
    for (const fs::path& folder : {own_directory(), own_directory().parent_path() / "lib/quorate"})
        for (const std::string& name : names_in(folder).value_or(std::vector<std::string>()))
            if (name.starts_with("etcd-")) paths.push_back(folder / name / "etcd");
    std::vector<EtcdBinary> found;
    for (const fs::path& path : paths)
        if (auto etcd = find_etcd(path.string())) found.push_back(std::move(*etcd));
    return found;
}

Result<EtcdBinary> find_etcd(const std::string& named) {
    std::error_code error;
    fs::path path;
    // A word such as "latest" or "3.6.4" is meant as a release, too.
    const bool is_word =
        !named.empty() && named.find('/') == named.npos && !fs::exists(named, error);
    if (is_word || minor_text(parse_version(named)) == named) {
        std::string others;
        for (const EtcdBinary& etcd : bundled_etcds()) {
            if (minor_text(etcd.version) == named || to_text(etcd.version) == named) return etcd;
            others += ", " + minor_text(etcd.version);
        }
        return refused("did not come with this Quorate; specify the path of its binary" +
                           (others.empty() ? "" : ", or one of" + others.substr(1)),
                       "etcd " + named);
    }
    if (named.empty()) {
        path = own_directory() / "etcd";
        if (!fs::is_regular_file(path, error)) path = in_path("etcd").value_or(path);
        if (!fs::is_regular_file(path, error))
            return refused(
                "etcd was not found in PATH; install the etcd-server package, or specify a binary "
                "with --etcd PATH",
                "--etcd");
    } else {
        path = fs::absolute(named, error).lexically_normal();
    }
    if (!fs::exists(path, error))
        return refused("no such file; specify a working etcd with --etcd PATH", path);
    if (fs::is_directory(path, error))
        return refused("is a directory; specify the binary, such as " + (path / "etcd").string(),
                       path);
    if (::access(path.c_str(), X_OK) != 0)
        return refused("is not executable; specify a working etcd with --etcd PATH", path);
    auto output = QUORATE_TRY(output_of(path, {"--version"}));
    constexpr std::string_view heading = "etcd Version: ";
    const std::size_t at = output.find(heading);
    const Version version =
        at == std::string::npos
            ? Version{}
            : parse_version(output.substr(at + heading.size(),
                                          output.find_first_of("\r\n", at) - at - heading.size()));
    if (version == Version{})
        return refused(
            "is not an etcd binary: --version prints no version; specify a working etcd with "
            "--etcd PATH",
            path);
    if (const std::string refusal = version_refusal(version); !refusal.empty())
        return refused(refusal, path);
    return EtcdBinary{path, version};
}

// etcd has no dry run. It checks its flags first, and then exits at a data directory that cannot
// exist [v3.6.16 etcdmain/etcd.go startEtcdOrProxyV2].
Result<std::string> complaint_about(const EtcdBinary& etcd, const std::vector<std::string>& extra) {
    if (extra.empty()) return std::string();
    std::vector<std::string> words = log_flags_for(etcd.version);
    words.emplace_back("--data-dir=/dev/null/none");
    words.insert(words.end(), extra.begin(), extra.end());
    const auto output = QUORATE_TRY(output_of(etcd.path, std::move(words)));
    return complaint_in(output);
}

Result<void> try_arguments(const EtcdBinary& etcd, const std::vector<std::string>& extra) {
    if (extra.empty()) return {};
    std::vector<std::string> all = flags_for(etcd.version);
    all.insert(all.end(), extra.begin(), extra.end());
    const std::string complaint = QUORATE_TRY(complaint_about(etcd, all));
    if (complaint.empty()) return {};
    return refused("etcd " + to_text(etcd.version) + " rejects these arguments: " + complaint +
                       "; correct the setting",
                   "etcd_arguments");
}

}  // namespace quorate::process
