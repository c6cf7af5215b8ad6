#include "adapters/agent/etcd_start.hpp"

#include <filesystem>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/process/recorded_process.hpp"

namespace quorate::agent {
namespace {

// One line: the generation in decimal, then the fingerprints.
std::filesystem::path start_file_of(const Paths& paths) {
    return std::filesystem::path(paths.etcd_pid).replace_extension(".start");
}

}  // namespace

Result<void> note_etcd_start(const Paths& paths, const EtcdStart& start) {
    if (last_etcd_start(paths) == start) return {};
    std::string line = std::to_string(start.generation.value);
    for (const std::string& fingerprint : start.trusted_cas)
        line += " " + fingerprint;
    auto written = replace_file(start_file_of(paths), line + "\n");
    std::error_code ignored;
    if (!written) std::filesystem::remove(start_file_of(paths), ignored);
    return written;
}

EtcdStart last_etcd_start(const Paths& paths) {
    std::istringstream words(read_file(start_file_of(paths)).value_or(std::nullopt).value_or(""));
    EtcdStart start;
    if (!(words >> start.generation.value)) return {};
    for (std::string fingerprint; words >> fingerprint;)
        start.trusted_cas.push_back(fingerprint);
    return start;
}

std::optional<OperationId> generation_of_running_etcd(const Paths& paths) {
    if (!process::running_process(paths.etcd_pid)) return std::nullopt;
    return last_etcd_start(paths).generation;
}

}  // namespace quorate::agent
