// quorate restore receive: in a pod, puts the snapshot that kubectl quorate sends on the volume
// (adapters/seed/staged_source.hpp). It prints nothing, or a failure as the reply of a line
// (adapters/questions/line.hpp): an exit code cannot carry the cause. It is no question, because a
// database in pieces would wait for the API server thousands of times.
#include <iostream>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/places/pod/adoption.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/seed/staged_source.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ReceiveArguments {
    std::uint64_t operation = 0;
    std::uint64_t quota = 0;
    std::int64_t served = 0;
    std::string parents;
    Consent accepted_losses;
};

Result<void> receive_from_input(const ReceiveArguments& arguments) {
    const bool is_owners = !pod::variable(pod::owners_etcd_variable).empty();
    const agent::Seed seed{{kube::pod_data_dir}, Bytes{arguments.quota}, !is_owners, is_owners};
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
                                      .accepted_losses = arguments.accepted_losses}));
    return {};
}

}  // namespace

void add_restore_receive(const Verb& restore) {
    auto arguments = std::make_shared<ReceiveArguments>();
    const Verb verb = restore.add_verb(
        "receive", "in a pod: stores the snapshot that kubectl quorate restore sends");
    verb.add_option("--operation", arguments->operation, "id of the restore").required();
    verb.add_option("--quota", arguments->quota, "etcd's quota in bytes").required();
    verb.add_option("--served", arguments->served, "the newest revision that clients have seen");
    verb.add_option("--parents", arguments->parents,
                    "the timelines that the snapshot is from, as JSON");
    add_accept_loss(verb, arguments->accepted_losses);
    verb.runs([arguments]() -> Result<void> {
        if (default_dir() != kube::pod_run_dir)
            return bad_input("restore receive is for pods; kubectl quorate restore calls it");
        if (const auto done = receive_from_input(*arguments); !done)
            std::cout << questions::reply_with(
                             agent::as_failure_of_upload(done.error(), {kube::pod_data_dir}))
                      << std::endl;
        return {};
    });
}

}  // namespace quorate::cli
