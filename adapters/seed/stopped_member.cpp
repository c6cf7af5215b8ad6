#include "adapters/seed/stopped_member.hpp"
#include "adapters/base/files.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/disk/wal_commit.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/trailer.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/seed/member_salvage.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::agent {

namespace fs = std::filesystem;
using backup::ServingMember;

namespace {

fs::path etcd_data_in(const fs::path& data) {
    return present(data / "etcd" / "member") ? data / "etcd" : data;
}

std::vector<Loss> losses_by_log(const disk::MemberLog& log, const fs::path& wal) {
    std::vector<Loss> losses = loss_of_v2_keys(log.v2_keys);
    if (!log.fault.empty())
        losses.push_back(
            {LossKind::log, "its log " + log.fault +
                                ", so its last writes may be missing; if etcd ran with "
                                "--wal-dir, link " +
                                wal.string() + " to that directory"});
    return losses;
}

// The database in `scratch`/data as it is.
Result<ServingMember> member_of_db(const backup::Origin& origin, const fs::path& scratch) {
    const fs::path db = scratch / "data" / "member" / "snap" / "db";
    std::error_code error;
    const std::uint64_t size = fs::file_size(db, error);
    if (error) return failed("read", error.value(), db);
    QUORATE_TRY(revisions::write_trailer(db, size));
    return ServingMember{origin, nullptr, db};
}

Result<ServingMember> member_of_sound_files(const fs::path& data, const disk::MemberLog& log,
                                            const std::string& etcd, const fs::path& scratch) {
    QUORATE_TRY(make_directory(scratch / "data"));
    std::error_code error;
    fs::copy(etcd_data_in(data) / "member", scratch / "data" / "member",
             fs::copy_options::recursive, error);
    if (error) return failed("copy " + data.string(), error.value(), scratch);
    // From 3.6 on etcd does not start on v2 keys.
    const bool db_alone = !log.fault.empty() || (log.v2_keys != 0U && !log.is_ahead);
    auto member = db_alone ? member_of_db({}, scratch) : member_of_copy(etcd, scratch);
    if (!member && member.error().kind == FailureKind::refused && log.v2_keys != 0U)
        return refused(
            "has its last writes only in its log, which etcd 3.6 and later cannot replay "
            "beside v2 keys; start its own etcd, stop it cleanly, and try again (" +
                member.error().what + ")",
            data);
    if (member) member->origin.etcd_cluster = log.cluster;
    return member;
}

Result<ServingMember> member_of_damaged_files(const fs::path& data, const std::string& etcd,
                                              const fs::path& scratch, const Consent& consent) {
    const auto salvaged = QUORATE_TRY(salvage_member(etcd_data_in(data), etcd, scratch));
    QUORATE_TRY(check_consent(salvaged.losses, consent, data));
    backup::Origin origin;
    origin.etcd_version = to_text(salvaged.etcd_version);
    origin.etcd_cluster = salvaged.cluster;
    return ServingMember{origin, nullptr, salvaged.snapshot};
}

}  // namespace

Result<std::vector<Loss>> losses_of_files(const fs::path& data) {
    const disk::MemberFiles files = disk::files_of_member(etcd_data_in(data) / "member");
    const auto log = QUORATE_TRY(disk::read_member_log(files));
    return losses_by_log(log, files.wal);
}

Result<ServingMember> member_of_files(const fs::path& data, const std::string& etcd,
                                      const fs::path& scratch, const Consent& consent,
                                      const Warn& warn) {
    const fs::path own = etcd_data_in(data);
    if (!present(own / "member")) return refused("holds no etcd data", data);
    const auto busy = QUORATE_TRY(disk::db_in_use(own));
    if (busy)
        return refused("is in use by a running etcd; connect to it with --endpoint instead", data);
    const disk::MemberFiles files = disk::files_of_member(own / "member");
    const auto log = QUORATE_TRY(disk::read_member_log(files));
    const std::string damage = QUORATE_TRY(damage_to_salvage(own, log));
    if (damage.empty() && !log.fault.empty() && !present(files.db))
        return refused("holds no etcd data", data);
    QUORATE_TRY(check_consent(losses_by_log(log, files.wal), consent, data));
    auto member = damage.empty() ? member_of_sound_files(data, log, etcd, scratch)
                                 : member_of_damaged_files(data, etcd, scratch, consent);
    if (!member) return member;
    if (!damage.empty() && warn)
        warn(data.string() +
             ": is damaged, so the snapshot is made from what can be read: " + damage);
    backup::Origin& origin = member->origin;
    const machine::Layout home = machine::layout_at(machine::normal_path(data).parent_path());
    origin.lineage = Lineage{timeline_text(origin.etcd_cluster)};
    origin.member = data.filename();
    origin.name = cluster_name(machine::Layout(machine::normal_path(data)));
    if (const auto report = disk::examine({data}); report && report->identity) {
        origin.lineage = report->identity->lineage;
        origin.epoch = report->identity->epoch;
        const auto& record = report->identity->record;
        const bool of_pod = record && !record->home.empty();
        if (record && origin.etcd_cluster == ClusterId{}) origin.etcd_cluster = record->cluster_id;
        origin.name = of_pod ? record->home : cluster_name(home);
        member->signing_key = (of_pod ? data / "pki" / "etcd" : home.pki()) / pki::signing_key_file;
    }
    return member;
}

Result<ServingMember> member_of_copy(const std::string& etcd, const fs::path& scratch) {
    constexpr Span deadline = minutes(10);  // a large log takes minutes on a slow disk
    const auto program = QUORATE_TRY(process::find_etcd(etcd));
    QUORATE_TRY(disk::commit_whole_log(scratch / "data" / "member" / "wal"));
    // Without certificates every user of the machine could read the Secrets meanwhile.
    QUORATE_TRY(pki::ensure_pki(scratch / "pki", loopback_names));
    auto started = QUORATE_TRY(PrivateEtcd::start({program.path,
                                                   scratch / "data",
                                                   scratch / "etcd.log",
                                                   "snapshot",
                                                   scratch / "pki",
                                                   {"--force-new-cluster"}},
                                                  deadline));
    std::shared_ptr<PrivateEtcd> runs = std::move(started);
    backup::Origin origin;
    origin.etcd_version = to_text(program.version);
    const auto answer = runs->client().hash(Revision{1}, deadline);  // a snapshot needs the same
    const auto* no = std::get_if<Refused>(&answer);
    if (no == nullptr || !etcd::is_about_users(*no))
        return ServingMember{origin, std::shared_ptr<etcd::Client>(runs, &runs->client())};
    runs.reset();  // its database has the whole log then
    return member_of_db(origin, scratch);
}

}  // namespace quorate::agent
