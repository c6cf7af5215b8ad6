#include "adapters/seed/verify_snapshot.hpp"

#include <unistd.h>

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "adapters/backup/tail.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/transfer.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/seed/private_etcd.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr Span deadline = minutes(10);  // a start on 8 GiB takes minutes on a slow disk

// Shows which step runs. These steps report no bytes, and a bar is only drawn when it gets a
// report, so a thread repeats the number of the step.
class VerificationStep {
  public:
    VerificationStep(const char* title, std::uint64_t steps_before)
        : thread_([title, steps_before](const std::stop_token& stop) {
              Transfer transfer(title);
              transfer.add(steps_before, steps);
              std::mutex mutex;
              std::condition_variable_any ended;
              std::unique_lock lock(mutex);
              while (!ended.wait_for(lock, stop, period, [&] { return stop.stop_requested(); }))
                  transfer.add(0, steps);
          }) {}

  private:
    static constexpr std::uint64_t steps = 6;  // two of them fetch, and have bars of their own
    static constexpr std::chrono::milliseconds period{200};
    std::jthread thread_;
};

Result<void> same_hash(const fs::path& db, Revision at, Revision compacted, std::uint32_t hash,
                       const std::string& whose) {
    const auto log = QUORATE_TRY(revisions::read_log_hash(db));
    if (log.hash(at, compacted) != hash)
        return refused("does not match the data that " + whose + " holds", db);
    return {};
}

// The file against its manifest.
Result<void> compare(const fs::path& db, const backup::Manifest& snapshot) {
    const auto content = QUORATE_TRY(revisions::read_content(db));
    if (content.revision != snapshot.content.revision || content.keys != snapshot.content.keys ||
        content.records != snapshot.content.records)
        return refused("has " + std::to_string(content.keys) + " keys at revision " +
                           std::to_string(content.revision.value) + ", but its manifest says " +
                           std::to_string(snapshot.content.keys) + " at " +
                           std::to_string(snapshot.content.revision.value),
                       snapshot.name);
    if (!snapshot.proof) return {};
    return same_hash(db, content.revision, snapshot.proof->compacted, snapshot.proof->hash,
                     snapshot.origin.member);
}

}  // namespace

Result<revisions::Content> verify_snapshot(store::ObjectStore& store,
                                           const backup::Manifest& snapshot,
                                           const Verification& how) {
    const auto tool = QUORATE_TRY(restore_tool(how.etcd, how.etcd_version));
    const Scratch scratch(scratch_path(how.workplace, "verify"));
    QUORATE_TRY(make_directory(scratch.path()));
    const fs::path db = scratch / "snapshot.db";
    QUORATE_TRY(backup::fetch_snapshot(store, snapshot, db, how.private_key));
    std::optional<VerificationStep> step;
    step.emplace("comparing the snapshot with its manifest", 1);
    QUORATE_TRY(compare(db, snapshot));
    const auto objects = QUORATE_TRY(store.objects());
    step.reset();
    const auto point =
        QUORATE_TRY(backup::find_point(store, {{snapshot}, {}, {}, objects}, {}, how.private_key));
    if (!point.note.empty()) return refused(point.note, snapshot.name);
    if (point.revision != snapshot.content.revision)
        QUORATE_TRY(backup::fetch_point(store, point, db, how.private_key));
    step.emplace("restoring the snapshot", 3);
    auto content = revisions::read_content(db);
    if (!content) return content;

    const std::string name = "verify";
    const std::string peer_url = "http://127.0.0.1:1";  // replaced when etcd starts
    QUORATE_TRY(restore_snapshot(
        tool, {db, scratch / "restored", scratch / "restore.log", name, peer_url, name}, deadline));
    step.emplace("starting a temporary etcd", 4);
    // Without certificates every user of the machine could read the Secrets meanwhile.
    QUORATE_TRY(pki::ensure_pki(scratch / "pki", loopback_names));
    auto etcd = QUORATE_TRY(PrivateEtcd::start({how.etcd,
                                                scratch / "restored",
                                                scratch / "etcd.log",
                                                name,
                                                scratch / "pki",
                                                {"--force-new-cluster"}},
                                               deadline));
    if (content->keys == 0) return content;
    step.emplace("comparing what etcd serves", 5);
    // By name it would be refused when everything up to it is compacted, as after a restore.
    // The peer port asks for no user of etcd.
    const auto answer = etcd->client().peer_hash(Revision{}, ClusterId{}, deadline);
    const auto* served = std::get_if<ContentHash>(&answer);
    if (served == nullptr || etcd->client().status(deadline).revision != content->revision)
        return refused(
            "the restored etcd does not serve revision " + std::to_string(content->revision.value),
            snapshot.name);
    QUORATE_TRY(same_hash(db, content->revision, served->compact_revision, served->hash,
                          "the restored etcd"));
    return content;
}

}  // namespace quorate::agent
