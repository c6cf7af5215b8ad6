#include "adapters/seed/staged_source.hpp"

#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <system_error>
#include <utility>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/import/unpacked_size.hpp"
#include "adapters/revisions/users.hpp"
#include "adapters/seed/consent.hpp"

namespace quorate::agent {
namespace {

// SourceFacts as they are in their file.
struct WrittenFacts {
    std::string title;
    bool keeps_revisions = false;
    Revision served;
    std::string ancestry, accepted_losses, sha256;
};

}  // namespace
}  // namespace quorate::agent

template <>
struct quorate::JsonFields<quorate::agent::WrittenFacts> {
    static void of(auto& field, auto& x) {
        field("title", x.title);
        field("keeps_revisions", x.keeps_revisions);
        field("served", x.served);
        field("ancestry", x.ancestry);
        field("accepted_losses", x.accepted_losses);
        field("sha256", x.sha256);
    }
};

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr const char* snapshot_file = "snapshot.db";
constexpr const char* changes_file = "changes.db";
constexpr const char* todays_db = "etcd/member/snap/db";
constexpr const char* facts_file = "source.json";

std::string in_mib(std::uint64_t size) { return std::to_string(size >> 20) + " MiB"; }

Result<void> check_fits(const Seed& seed, const fs::path& snapshot) {
    // The log that etcdutl begins, and what an agent keeps free (volume_room_min): with less, it
    // would delete the data that this restore sets aside.
    constexpr std::uint64_t beside = std::uint64_t{64 + 160} << 20;
    std::error_code error;
    const std::uint64_t size = fs::file_size(snapshot, error);
    if (error) return failed("read", error.value(), snapshot);
    if (size > seed.quota.value)
        return refused("holds " + in_mib(size) + ", and etcd's quota is " +
                           in_mib(seed.quota.value) + "; " + revisions::how_to_raise_quota,
                       "the snapshot");
    return check_room(disk::workplace(seed.volume), size + beside);
}

Result<std::string> checksum_of(const StagedSource& source) {
    Sha256 hash;
    std::vector<char> piece(1 << 20);
    for (const fs::path& file : {source.snapshot, source.changes}) {
        if (file == source.changes && !present(file)) continue;
        std::ifstream in(file, std::ios::binary);
        while (in) {
            in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
            hash.add({piece.data(), static_cast<std::size_t>(in.gcount())});
        }
        if (!in.eof()) return failed("read", errno, file);
    }
    return hex_of(hash.finish());
}

// The facts go first, so that the rest never counts as a source.
Result<void> clear_source(const fs::path& folder) {
    QUORATE_TRY(remove_tree(folder / facts_file));
    for (const std::string& name : QUORATE_TRY(names_in(folder)))
        QUORATE_TRY(remove_tree(folder / name));
    return {};
}

Result<revisions::UsersOfRestore> users_at(const Seed& seed, const fs::path& snapshot) {
    auto users =
        QUORATE_TRY(revisions::read_users_of_restore(snapshot, seed.volume.root / todays_db));
    users.facts.tls = seed.tls;
    users.facts.is_adopted = seed.is_adopted;
    return users;
}

}  // namespace

struct Staging::Folder {
    Folder(fs::path its_path, machine::FileLock its_lock)
        : path(std::move(its_path)), lock(std::move(its_lock)) {}
    ~Folder() {
        if (is_committed) return;
        static_cast<void>((stays ? clear_source(path) : remove_tree(path)).has_value());
    }

    fs::path path;
    machine::FileLock lock;
    bool stays = true;
    bool is_committed = false;
};

Result<Staging> Staging::begin_upload(const disk::Volume& volume, OperationId id) {
    const fs::path uploads = uploads_folder(volume);
    for (const std::string& name : QUORATE_TRY(names_in(uploads)))
        if (const auto unused = machine::FileLock::attempt(uploads / name))
            QUORATE_TRY(remove_tree(uploads / name));
    Staging staging = QUORATE_TRY(begin_in(uploads / folder_name(id)));
    staging.folder_->stays = false;
    return staging;
}

Result<Staging> Staging::begin_in(const fs::path& folder) {
    QUORATE_TRY(make_directory(folder));
    machine::FileLock lock = QUORATE_TRY(machine::FileLock::attempt(folder));
    QUORATE_TRY(clear_source(folder));
    return Staging(std::make_shared<Folder>(folder, std::move(lock)));
}

fs::path Staging::snapshot() const { return folder_->path / snapshot_file; }
fs::path Staging::changes() const { return folder_->path / changes_file; }

Result<AuthStep> Staging::commit(const Seed& seed, const SourceFacts& facts,
                                 const std::vector<Loss>& losses) const {
    const StagedSource source{snapshot(), changes(), facts};
    const AuthStep step = QUORATE_TRY(check_source(seed, source, losses)).step;
    const std::string checksum = QUORATE_TRY(checksum_of(source));
    QUORATE_TRY(sync(source.snapshot));
    if (present(source.changes)) QUORATE_TRY(sync(source.changes));
    const WrittenFacts written{facts.title,
                               facts.keeps_revisions,
                               facts.served,
                               backup::to_json(facts.ancestry),
                               words_of(facts.accepted_losses),
                               checksum};
    QUORATE_TRY(replace_file(folder_->path / facts_file, json_lines(encoded(written))));
    folder_->is_committed = true;
    return step;
}

fs::path uploads_folder(const disk::Volume& volume) {
    return disk::workplace(volume) / "restore-uploads";
}

std::string folder_name(OperationId id) {
    char digits[17];
    std::snprintf(digits, sizeof digits, "%016" PRIx64, id.value);
    return digits;
}

bool is_staged(const fs::path& folder) { return present(folder / facts_file); }

Result<StagedSource> read_staged_source(const fs::path& folder) {
    const auto text = QUORATE_TRY(read_file(folder / facts_file));
    if (!text) return refused("is no longer on the volume; repeat the restore", "the snapshot");
    const auto written =
        decoded_strictly<WrittenFacts>(parse_json(*text), "").value_or(WrittenFacts{});
    StagedSource source{folder / snapshot_file,
                        folder / changes_file,
                        {written.title, written.keeps_revisions, written.served,
                         backup::parse_ancestry(written.ancestry),
                         consent_of(written.accepted_losses).value_or(Consent{})}};
    if (!present(source.snapshot) || QUORATE_TRY(checksum_of(source)) != written.sha256)
        return refused("was damaged after its upload; repeat the restore", source.snapshot);
    return source;
}

Result<AuthChange> check_source(const Seed& seed, const StagedSource& source,
                                std::vector<Loss> losses) {
    auto users = QUORATE_TRY(users_at(seed, source.snapshot));
    users.facts.is_migration = source.facts.keeps_revisions;
    losses = losses_of(users.facts, std::move(losses));
    QUORATE_TRY(check_consent(losses, source.facts.accepted_losses, source.facts.title));
    QUORATE_TRY(source.facts.keeps_revisions ? check_fits(seed, source.snapshot)
                                             : check_size(seed, source.snapshot));
    return AuthChange{auth_step(users.facts),
                      keeps_todays_users(users.facts) ? std::optional(users.today) : std::nullopt};
}

Result<void> check_size(const Seed& seed, const fs::path& snapshot) {
    std::error_code error;
    if (fs::file_size(snapshot, error) <= seed.quota.value) return check_fits(seed, snapshot);
    // What is deleted does not come back, and may be most of it.
    const Scratch without(snapshot.string() + ".compacted");
    revisions::Compaction compaction({snapshot, Revision{}});
    QUORATE_TRY(compaction.write_without_keys(without.path()));
    QUORATE_TRY(compaction.add_keys(without.path()));
    return check_fits(seed, without.path());
}

Result<revisions::Users> users_on(const disk::Volume& volume) {
    return revisions::read_running_users(volume.root / todays_db);
}

Result<AuthFacts> auth_facts_at(const Seed& seed, const fs::path& snapshot) {
    AuthFacts facts = QUORATE_TRY(users_at(seed, snapshot)).facts;
    facts.is_migration = true;
    return facts;
}

std::string admission_in_words() {
    return std::string("etcd's authentication stays on; the agents need the user \"") +
           pki::client_name +
           "\" with the role root, so it is added, and the cluster's client.crt has full access";
}

Failure with_advice(Failure failure, const disk::Volume& volume) {
    if (failure.cause != FailureCause::full_disk) return failure;
    if (const auto kept = disk::kept_data(volume); kept && !kept->empty())
        failure.what += ", for example by deleting set-aside data; see quorate set-aside list";
    return failure;
}

Failure as_failure_of_upload(Failure failure, const disk::Volume& volume) {
    if (failure.cause == FailureCause::other &&
        failure.where.starts_with(uploads_folder(volume).native()))
        failure.cause = FailureCause::volume;
    return with_advice(std::move(failure), volume);
}

}  // namespace quorate::agent
