#include "tools/quorate/remote/upload.hpp"

#include <algorithm>
#include <fstream>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/object_store/packing.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/seed/staged_source.hpp"
#include "tools/quorate/give_up.hpp"

namespace quorate::cli {
namespace {

constexpr Span upload_deadline = hours(1);

Result<void> write_to_volume(const machine::Layout& layout, const UploadPlace& place,
                             OperationId id, const RestorePlan& plan) {
    Source source = QUORATE_TRY(source_for(layout, plan.source));
    source.quota = place.quota;
    const disk::Volume volume{layout.replica(place.seed)};
    const agent::Staging staging = QUORATE_TRY(agent::Staging::begin_upload(volume, id));
    QUORATE_TRY(stage_source(staging, volume, source, plan.served, warn));
    return {};
}

Result<void> pack_file(const std::filesystem::path& from, const std::filesystem::path& to) {
    std::ifstream in(from, std::ios::binary);
    const auto out = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    store::Packer packer([&](std::string_view bytes) { return out->write(bytes); });
    std::vector<char> piece(1 << 20);
    while (in) {
        in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
        QUORATE_TRY(packer.write({piece.data(), static_cast<std::size_t>(in.gcount())}));
    }
    QUORATE_TRY(packer.finish());
    return out->finish_unsynced();
}

Result<void> send_to_pod(const kubectl::Cluster& cluster, const UploadPlace& place, OperationId id,
                         const RestorePlan& plan) {
    const auto pod = std::ranges::find(cluster.pods(), place.seed, &kubectl::Pod::ordinal);
    if (pod == cluster.pods().end())
        return unavailable("has no replica " + std::to_string(place.seed.value), cluster.name());
    const Scratch packed(plan.source.place + ".packed");
    QUORATE_TRY(pack_file(plan.source.place, packed.path()));
    kubectl::Words words{"quorate",
                         "restore",
                         "receive",
                         "--operation=" + std::to_string(id.value),
                         "--quota=" + std::to_string(place.quota.value),
                         "--served=" + std::to_string(plan.served.value),
                         "--parents",
                         backup::to_json(plan.source.ancestry)};
    if (const Consent& consent = plan.source.give_up; !consent.empty())
        words.insert(words.end(), {"--give-up", words_of(consent)});
    const auto sent = cluster.send(*pod, words, packed.path(), upload_deadline);
    if (sent) return {};
    // The pod's line begins with a path there; a full disk is known by the words after it.
    Failure failure = sent.error();
    if (const auto at = failure.what.find("no space left on "); at != std::string::npos)
        failure = {FailureKind::unavailable, failure.what.substr(at), failure.where};
    return tl::unexpected(failure);
}

struct ReceiveArguments {
    std::uint64_t operation = 0;
    std::uint64_t quota = 0;
    std::int64_t served = 0;
    std::string parents;
    Consent give_up;
};

Result<void> receive_from_input(const ReceiveArguments& arguments) {
    const agent::Seed seed{{kube::pod_data_dir}, Bytes{arguments.quota}};
    const agent::Staging staging =
        QUORATE_TRY(agent::Staging::begin_upload(seed.volume, OperationId{arguments.operation}));
    const Scratch unpacked(staging.snapshot().string() + ".unpacked");
    QUORATE_TRY(
        revisions::unpack_backup("/dev/stdin", staging.snapshot(),
                                 {unpacked.path(), {}, revisions::backup_size_max(seed.quota)}));
    QUORATE_TRY(revisions::read_content(staging.snapshot()));
    QUORATE_TRY(staging.commit(seed, {.title = "the snapshot",
                                      .served = Revision{arguments.served},
                                      .ancestry = backup::parse_ancestry(arguments.parents),
                                      .give_up = arguments.give_up}));
    return {};
}

}  // namespace

Result<void> upload_source(const Remote& target, const UploadPlace& place, OperationId id,
                           const RestorePlan& plan) {
    return target.home() ? write_to_volume(*target.home(), place, id, plan)
                         : send_to_pod(*target.cluster(), place, id, plan);
}

void add_restore_receive(const Verb& restore) {
    auto arguments = std::make_shared<ReceiveArguments>();
    const Verb verb = restore.add_verb(
        "receive", "in a pod: stores the snapshot that kubectl quorate restore sends");
    verb.add_option("--operation", arguments->operation, "id of the restore").required();
    verb.add_option("--quota", arguments->quota, "etcd's quota in bytes").required();
    verb.add_option("--served", arguments->served, "the newest revision that clients have seen");
    verb.add_option("--parents", arguments->parents,
                    "the timelines that the snapshot is from, as JSON");
    add_give_up(verb, arguments->give_up);
    verb.runs([arguments] {
        if (!is_pod(home_at(default_dir())))
            return fail(Exit::usage,
                        "restore receive is for pods; kubectl quorate restore calls it");
        const auto done = receive_from_input(*arguments);
        return done ? Exit::ok : unusable(done.error());
    });
}

}  // namespace quorate::cli
