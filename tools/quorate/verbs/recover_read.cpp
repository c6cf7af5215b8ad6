// quorate recover read: in a pod, lists what can be salvaged from the volume, or prints one source
// as a snapshot. kubectl quorate recover runs it.
#include <cerrno>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/vcluster/config.hpp"
#include "adapters/json/text.hpp"
#include "adapters/seed/volume_survey.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ReadArguments {
    std::string lineage;
    std::uint64_t epoch = 0;
    std::string source;
    std::string digest;
    std::string volume = kube::pod_data_dir;
    std::string etcd;
};

Result<void> print_source(const agent::SurveyedVolume& volume, const ReadArguments& arguments) {
    const std::filesystem::path file = volume.scratch / "salvaged.db";
    QUORATE_TRY(write_source(volume, arguments.source, arguments.digest, file));
    std::ostream out(unfiltered(std::cout));
    if (!(out << std::ifstream(file, std::ios::binary).rdbuf() << std::flush))
        return failed("write", errno, "standard output");
    return {};
}

Result<void> read_volume(ReadArguments arguments) {
    if (arguments.etcd.empty()) {
        const auto configured =
            QUORATE_TRY(as_input(vcluster::read_config("/etc/quorate/vcluster.yaml")));
        arguments.etcd = configured.etcd;
    }
    const auto etcd = QUORATE_TRY(as_input(process::find_etcd(arguments.etcd)));
    const disk::Volume root{arguments.volume};
    // The volume is the only place in a pod that has room for a database.
    const Scratch scratch(scratch_path(disk::workplace(root), "salvage"));
    const agent::SurveyedVolume volume{root, Lineage{arguments.lineage}, Epoch{arguments.epoch},
                                       etcd, scratch.path()};
    if (!arguments.source.empty()) return print_source(volume, arguments);
    const auto survey = QUORATE_TRY(survey_volume(volume));
    std::cout << json_line(json_of(survey)) << std::endl;
    return {};
}

}  // namespace

void add_recover_read(const Verb& recover) {
    auto arguments = std::make_shared<ReadArguments>();
    const Verb verb =
        recover.add_verb("read", "in a pod: reads the volume for kubectl quorate recover");
    verb.add_option("--lineage", arguments->lineage, "lineage of the cluster").required();
    verb.add_option("--epoch", arguments->epoch, "epoch of the cluster").required();
    verb.add_option("--source", arguments->source,
                    "print this source as a snapshot, instead of the list of all sources");
    verb.add_option("--digest", arguments->digest, "digest of that source in the list");
    verb.add_option("--volume", arguments->volume, "directory of the volume").show_default();
    verb.add_option("--etcd", arguments->etcd, "etcd binary; default: the one that the pod runs");
    verb.runs([arguments] { return read_volume(*arguments); });
}

}  // namespace quorate::cli
