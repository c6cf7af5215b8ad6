#include "adapters/formats/conversion/up_directory.hpp"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/formats/conversion/former_settings.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/seed/stopped_member.hpp"
#include "adapters/server/joining.hpp"
#include "adapters/server/loopback.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "core/base/limits.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::formats {
namespace {

namespace fs = std::filesystem;

// etcd preallocates two log files of 64 MB, and an agent has its journal.
constexpr std::uint64_t room_of_empty_replica = std::uint64_t{144} << 20;
// The link that a running server of `quorate up` keeps to its certificates.
constexpr const char* current_certificates = "client-pki";

struct FormerVolume {
    fs::path root;
    DiskReport report;
    Epoch epoch() const { return report.identity ? report.identity->epoch : Epoch{}; }
};

std::unexpected<Failure> cannot_convert(FailureCause cause, const std::string& why,
                                        const machine::Layout& former) {
    return failure_of(cause, "has format 1, and cannot be converted: " + why, former.root());
}

// The volumes that hold data.
Result<std::vector<FormerVolume>> former_volumes(const machine::Layout& former) {
    std::vector<FormerVolume> volumes;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const fs::path root = former.replica(replica);
        if (!present(root)) continue;
        DiskReport report = QUORATE_TRY(disk::examine({root}));
        if (report.in_use || machine::is_held(former.agent_lock(replica)))
            return cannot_convert(FailureCause::input,
                                  "it is in use; run quorate down" + in_dir(former), former);
        if (report.shape != DiskShape::empty) volumes.push_back({root, std::move(report)});
    }
    return volumes;
}

// Raft's rule for an election: the newest log among a majority of the voters has every write that
// was acknowledged. nullopt: the cluster has never had data.
Result<std::optional<FormerVolume>> volume_with_all_writes(const machine::Layout& former) {
    std::vector<FormerVolume> volumes = QUORATE_TRY(former_volumes(former));
    const auto record = machine::read_record(former.record()).value_or(std::nullopt);
    if (volumes.empty() && !(record && record->stage == RecordStage::formed)) return std::nullopt;
    std::erase_if(volumes, [&](const FormerVolume& one) {
        const auto& identity = one.report.identity;
        return one.report.shape != DiskShape::whole || !identity ||
               (record &&
                (identity->lineage != record->lineage || identity->epoch < record->epoch));
    });
    const auto lacks_majority = [&] {
        return cannot_convert(FailureCause::needs_consent,
                              "most of its volumes are lost or damaged, so the last writes may be "
                              "missing",
                              former);
    };
    if (volumes.empty()) return lacks_majority();
    const FormerVolume newest = std::ranges::max(volumes, {}, [](const FormerVolume& one) {
        return std::pair(one.epoch(), one.report.last);
    });
    std::size_t voters = 0;
    std::size_t present_voters = 0;
    for (const ListedMember& member : newest.report.members) {
        if (member.learner) continue;
        ++voters;
        if (std::ranges::any_of(volumes, [&](const FormerVolume& one) {
                return one.report.member_id == member.id &&
                       one.report.cluster_id == newest.report.cluster_id;
            }))
            ++present_voters;
    }
    // The database lists no member until etcd has first written it out.
    if (voters == 0 && record) {
        voters = record->founders.size();
        present_voters = volumes.size();
    }
    if (present_voters < quorum(voters)) return lacks_majority();
    return newest;
}

Result<void> check_no_operation_runs(const machine::Layout& former) {
    const auto record = machine::read_record(former.record()).value_or(std::nullopt);
    if (!record || !record->operation || has_ended(*record->operation)) return {};
    return cannot_convert(FailureCause::needs_consent,
                          "an operation has not ended (" + record->operation->title +
                              "), which the earlier Quorate can finish",
                          former);
}

// In format 1 a migration had no claim that all servers share. It would take the missing claim for
// a cancellation, and the old store may be closed to writes.
Result<void> check_no_migration_runs(const machine::Layout& former) {
    const migration::MigrationFiles files(former.cluster());
    const auto state = files.read_state().value_or(std::nullopt);
    if (!present(files.request()) && !(state && is_under_way(*state))) return {};
    return cannot_convert(FailureCause::input,
                          "a migration is under way; let it end, or run quorate migrate abort, "
                          "with the earlier Quorate",
                          former);
}

// One field has a new name. The first builds had other files, which are only kept.
Result<void> convert_migration_state(const machine::Layout& former, const machine::Layout& server) {
    const migration::MigrationFiles files(former.cluster());
    if (!files.read_state().value_or(std::nullopt)) return {};
    nlohmann::json json = json_in(read_file(files.state()).value_or(std::nullopt).value_or(""));
    if (!json.is_object()) return {};
    if (json.contains("give_up")) json["accepted_losses"] = nlohmann::json(json["give_up"]);
    json.erase("give_up");
    return replace_file(migration::MigrationFiles(server.cluster()).state(),
                        json_line(with_number(json, migration_state)) + "\n");
}

// The first builds kept the settings of the backup among the others.
std::optional<agent::BackupSettings> take_backup_from(agent::Choices& choices) {
    const auto take = [](std::string& setting) {
        std::string value = std::exchange(setting, "");
        return value == "none" ? "" : value;
    };
    std::istringstream keys(take(choices.backup_encrypt_to));
    agent::BackupSettings backup{.enabled = true,
                                 .store = take(choices.backup_store),
                                 .schedule = take(choices.backup_schedule),
                                 .keep = take(choices.backup_keep),
                                 .drill = take(choices.backup_drill),
                                 .encrypt_to = {std::istream_iterator<std::string>(keys), {}}};
    if (backup.store.empty()) return std::nullopt;
    return backup;
}

Result<machine::SharedConfig> former_config(const machine::Layout& former,
                                            const std::string& etcd) {
    const std::string text = QUORATE_TRY(read_file(former.setup())).value_or("");
    machine::Setup setup =
        QUORATE_TRY(machine::parse_setup(without_former_settings(text), former.setup()));
    const bool keeps_etcd = etcd.empty() && present(setup.etcd);
    setup.etcd = QUORATE_TRY(process::find_etcd(keeps_etcd ? setup.etcd.string() : etcd)).path;
    setup.etcd_of.clear();
    const auto among_settings = take_backup_from(setup.choices);
    std::erase_if(setup.assigned, [](const auto& one) { return one.first.starts_with("backup_"); });

    machine::SharedConfig config = QUORATE_TRY(servers::first_config({}, {}, setup));
    const auto ca = QUORATE_TRY(pki::read_ca(former.pki()));
    if (ca) config.ca = *ca;
    if (!ca && setup.tls)
        return cannot_convert(FailureCause::needs_consent, "its CA is missing", former);
    if (const auto key = QUORATE_TRY(read_file(former.pki() / pki::signing_key_file)))
        config.signing_key = *key;
    config.backup = QUORATE_TRY(agent::read_backup_settings(backup_settings_file(former)));
    if (!config.backup) config.backup = among_settings;
    config.credentials = QUORATE_TRY(agent::read_credentials(backup_credentials_directory(former)));
    return config;
}

Result<void> check_room_for_up(const machine::Layout& former, const FormerVolume& source,
                               std::uint32_t replicas) {
    std::error_code unknown;
    const std::uintmax_t db = fs::file_size(source.root / "etcd/member/snap/db", unknown);
    const std::uint64_t database = unknown ? 0 : db;
    // First a copy of the volume is replayed into a snapshot. Then that snapshot is restored.
    const std::uint64_t to_replay = source.report.bytes_used.value + room_of_empty_replica;
    const std::uint64_t to_start = database + replicas * (room_of_empty_replica + database);
    const std::uint64_t spool = allocated_below(former.spool()).value_or(0);
    auto room = check_room(former.root(), spool + database + std::max(to_replay, to_start));
    if (room) return room;
    return cannot_convert(FailureCause::full_disk, room.error().what, former);
}

// The etcd that replays the log runs on a copy, so the volume stays as it is.
Result<void> write_snapshot_of(const FormerVolume& source, const fs::path& etcd,
                               const fs::path& to) {
    const Scratch work(to.parent_path() / "replay");
    const auto member = QUORATE_TRY(agent::member_of_files(source.root, etcd, work.path()));
    if (member.client) {
        QUORATE_TRY(migration::etcd_source(member.client, source.root)->copy(to));
        return {};
    }
    QUORATE_TRY(move_durably(member.snapshot, to));
    return revisions::leave_former_cluster(to);
}

// The backup sends the changes that still wait there to its store.
Result<void> copy_spool(const machine::Layout& former, const machine::Layout& server) {
    if (!present(former.spool())) return {};
    std::error_code error;
    fs::copy(former.spool(), server.spool(), fs::copy_options::recursive, error);
    if (error) return failed("copy", error.value(), former.spool());
    for (fs::recursive_directory_iterator entry(server.spool(), error), end; !error && entry != end;
         entry.increment(error))
        QUORATE_TRY(sync(entry->path()));
    return error ? failed("copy", error.value(), former.spool()) : Result<void>();
}

// The converted cluster has another lineage. With this parent its backup continues the former one.
Result<BackupOwner> former_backup_owner(const machine::Layout& former, const FormerVolume& source) {
    const auto key = QUORATE_TRY(pki::read_signing_key(former.pki() / pki::signing_key_file));
    return BackupOwner{source.report.identity.value_or(VolumeIdentity()).lineage, source.epoch(),
                       source.report.cluster_id, machine::cluster_name(former), key.public_key};
}

Result<void> write_new_files(const machine::Layout& former, const std::string& etcd) {
    const auto source = QUORATE_TRY(volume_with_all_writes(former));
    QUORATE_TRY(check_no_operation_runs(former));
    QUORATE_TRY(check_no_migration_runs(former));
    const machine::SharedConfig config = QUORATE_TRY(former_config(former, etcd));
    const auto clients = QUORATE_TRY(pki::named_clients(former.pki()));
    const std::uint32_t replicas =
        QUORATE_TRY(machine::read_desired(former.desired())).value_or(Desired{}).replicas;
    const std::uint32_t server_count = std::max(replicas, 1U);
    QUORATE_TRY(check_room_for_up(former, source.value_or(FormerVolume()), server_count));

    const fs::path unfinished = converted_files(former.root()).string() + ".tmp";
    QUORATE_TRY(remove_tree(unfinished));
    const Scratch home(unfinished);
    const machine::Layout first(home.path(), Ordinal{0});
    QUORATE_TRY(make_directory(home.path()));
    QUORATE_TRY(servers::found_on_loopback(first, config, server_count,
                                           [](const machine::Layout&) { return Result<void>(); }));
    for (const pki::NamedClient& client : clients)
        QUORATE_TRY(pki::note_client(first.pki(), client));
    QUORATE_TRY(convert_migration_state(former, first));
    QUORATE_TRY(copy_spool(former, first));
    if (source) {
        const auto write = [&](const fs::path& to) {
            return write_snapshot_of(*source, config.setup.etcd, to);
        };
        const BackupOwner parent = QUORATE_TRY(former_backup_owner(former, *source));
        QUORATE_TRY(stage_copy_as_beginning(first, source->root, write, parent));
    }
    // An interrupted `up --from` must be repeated, so that no empty cluster takes its place.
    if (!source && present(former.cluster() / "beginning")) QUORATE_TRY(announce_beginning(first));
    QUORATE_TRY(write_replica_count(first, replicas));
    QUORATE_TRY(write_number(up_number_file(home.path()), up_directory.number));
    return move_durably(home.path(), converted_files(former.root()));
}

// The earlier program may be started between any two of these moves. The volumes go first, so that
// it finds its record without them, and waits. Once client.env and the record have gone too, it
// refuses the directory. A volume that is a disk of its own cannot be moved, and format 2 does not
// look at it.
Result<void> move_former_files(const machine::Layout& former) {
    std::vector<fs::path> paths;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        paths.push_back(former.replica(replica));
    paths.insert(paths.end(), {former.client_env(), former.cluster(), former.pki(),
                               former.root() / "backup", former.spool()});
    const fs::path folder = former_files(former.root());
    QUORATE_TRY(make_directory(folder));
    for (const fs::path& path : paths) {
        std::error_code no_link;
        const bool is_converted = fs::read_symlink(path, no_link) == current_certificates;
        if (is_converted || !present(path) || !on_one_mount(path, folder)) continue;
        // The earlier program makes again what it finds missing.
        fs::path target = folder / path.filename();
        while (present(target))
            target += ".again";
        QUORATE_TRY(move_durably(path, target));
    }
    return {};
}

// While a majority of the volumes is in its place, the earlier program can take writes, which the
// copy of an interrupted conversion lacks.
Result<bool> copy_may_be_outdated(const machine::Layout& former) {
    // A cluster that was founded after the record had been moved is not the one to convert.
    if (!present(former.setup()) || present(machine::Layout(former_files(former.root())).cluster()))
        return false;
    const auto source = volume_with_all_writes(former);
    if (!source && source.error().cause == FailureCause::needs_consent) return false;
    return QUORATE_TRY(source).has_value();
}

Result<void> move_new_files(const machine::Layout& former) {
    const fs::path folder = converted_files(former.root());
    for (const std::string& name : QUORATE_TRY(names_in(folder)))
        QUORATE_TRY(move_durably(folder / name, former.root() / name));
    // The former client.env named the certificates by this path.
    std::error_code error;
    if (!present(former.pki())) fs::create_symlink(current_certificates, former.pki(), error);
    if (error) return failed("create a symlink", error.value(), former.pki());
    return remove_tree(folder);
}

}  // namespace

Result<void> convert_up(const fs::path& home, const std::string& etcd) {
    const machine::Layout former(home);
    const auto alone = machine::FileLock::attempt(home);
    if (!alone) return cannot_convert(FailureCause::input, "another quorate up does that", former);
    if (!up_needs_conversion(home)) return {};
    if (machine::is_held(former.run_lock()))
        return cannot_convert(FailureCause::input,
                              "it is in use; run quorate down" + in_dir(former), former);
    if (present(converted_files(home)) && QUORATE_TRY(copy_may_be_outdated(former)))
        QUORATE_TRY(remove_tree(converted_files(home)));
    if (!present(converted_files(home))) QUORATE_TRY(write_new_files(former, etcd));
    QUORATE_TRY(move_former_files(former));
    return move_new_files(former);
}

}  // namespace quorate::formats
