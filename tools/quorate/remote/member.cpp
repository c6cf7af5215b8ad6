#include "tools/quorate/remote/member.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <optional>

#include "adapters/base/files.hpp"
#include "adapters/base/url.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/disk/wal_commit.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/machine/record.hpp"
#include "adapters/revisions/trailer.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/etcd_binary.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/local.hpp"

namespace quorate::cli {

namespace fs = std::filesystem;

namespace {

constexpr Span stall_max = seconds(10);

// A busy disk makes the only member unready for a moment, which is no reason to refuse a command.
ClusterStatus after_a_stall(const machine::Layout& layout, ClusterStatus status) {
    const LocalRemote target(layout);
    for (Polling polling(target, stall_max);
         std::ranges::none_of(status.members, agent::serves_quorate) &&
         std::ranges::any_of(status.members, agent::disk_stalls) && polling.next();)
        status = cluster_status(layout);
    return status;
}

Result<ServingMember> ready_member(const machine::Layout& layout, const ClusterStatus& first_seen,
                                   bool leads) {
    const ClusterStatus status = after_a_stall(layout, first_seen);
    const MemberReport* found = nullptr;
    for (const MemberReport& member : status.members)
        if (serves_quorate(member) && (found == nullptr || (leads && member.leader)))
            found = &member;
    if (found == nullptr || !status.lineage || !status.epoch)
        return refused("no member is serving; see quorate status", layout.root());
    const std::string& url = found->client_url;
    const fs::path keys = is_pod(layout) ? fs::path(pod_pki_dir) : layout.pki();
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://"))
        tls = etcd::Tls{keys / "ca.crt", keys / "client.crt", keys / "client.key"};
    auto client = etcd::Client::create({url, ""}, tls);
    if (!client) return tl::unexpected(client.error());
    const ClusterId timeline = (*client)->status(stall_max).cluster_id;
    return ServingMember{{*status.lineage, *status.epoch, found->name, found->etcd_version,
                          timeline, is_pod(layout) ? status.home : cluster_name(layout)},
                         std::move(*client),
                         {},
                         keys / pki::signing_key_file,
                         etcd::ClientPort{url, tls}};
}

constexpr Span member_patience = seconds(30);

Result<fs::path> keys_of_client(const fs::path& keys, const fs::path& scratch) {
    if (present(keys / "client.crt")) return keys;
    if (auto made = make_directory(scratch); !made) return tl::unexpected(made.error());
    for (const char* file : {"ca.crt", "ca.key"}) {
        const auto text = read_file(keys / file);
        if (!text) return tl::unexpected(text.error());
        if (!*text) return refused("has neither client.crt nor " + std::string(file), keys);
        if (auto copied = replace_file(scratch / file, **text); !copied)
            return tl::unexpected(copied.error());
    }
    if (auto made = pki::ensure_etcd_certificates(scratch, {"quorate-snapshot"}); !made)
        return tl::unexpected(made.error());
    return scratch;
}

// The name that the cluster knows this member by; its id when it has none.
std::string name_of(etcd::Client& client, MemberId id) {
    const auto answer = client.members(Freshness::linearizable, member_patience);
    if (const auto* list = std::get_if<MemberList>(&answer))
        for (const ListedMember& member : list->members)
            if (member.id == id && !member.name.empty()) return member.name;
    return hex(id);
}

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
Result<ServingMember> member_of_db(const revisions::Origin& origin, const fs::path& scratch) {
    const fs::path db = scratch / "data" / "member" / "snap" / "db";
    std::error_code error;
    const std::uint64_t size = fs::file_size(db, error);
    if (error) return failed("read", error.value(), db);
    if (auto ended = revisions::write_trailer(db, size); !ended)
        return tl::unexpected(ended.error());
    return ServingMember{origin, nullptr, db};
}

}  // namespace

std::string cluster_name(const machine::Layout& layout) {
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    std::error_code error;  // through a link it is the same cluster
    const fs::path real = fs::weakly_canonical(layout.root(), error);
    return host.data() + (":" + (error ? layout.root() : real).string());
}

BackupOwner former_owner(const machine::Layout& layout) {
    const auto record = machine::read_record(layout.record());
    if (!record || !*record) return {};
    return {(*record)->lineage, (*record)->epoch, (*record)->cluster_id, cluster_name(layout),
            pki::public_signing_key(layout.pki() / pki::signing_key_file).value_or("")};
}

BackupOwner backup_owner(const ServingMember& member) {
    const auto protection = protection_of(member, {});
    return revisions::owner_of(member.origin, protection ? protection->signing_key.public_key : "");
}

Result<revisions::Protection> protection_of(const ServingMember& member,
                                            std::vector<std::string> recipients) {
    revisions::Protection protection;
    protection.may_be_plain = std::erase(recipients, "none") > 0;
    protection.recipients = std::move(recipients);
    if (member.signing_key.empty()) return protection;
    auto key = pki::read_signing_key(member.signing_key);
    if (!key) return tl::unexpected(key.error());
    protection.signing_key = std::move(*key);
    return protection;
}

Result<ServingMember> serving_member(const machine::Layout& layout, const ClusterStatus& status) {
    return ready_member(layout, status, false);
}

Result<ServingMember> leading_member(const machine::Layout& layout, const ClusterStatus& status) {
    return ready_member(layout, status, true);
}

Result<ServingMember> member_at(const std::string& url, const fs::path& keys,
                                const fs::path& scratch) {
    if (has_user_part(url))
        return refused("contains a user name, which etcd does not take from a URL; remove it",
                       without_secrets(url));
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://")) {
        const auto own = keys_of_client(keys, scratch);
        if (!own) return tl::unexpected(own.error());
        tls = etcd::Tls{*own / "ca.crt", *own / "client.crt", *own / "client.key"};
    }
    auto client = etcd::Client::create({url, ""}, tls);
    if (!client) return tl::unexpected(client.error());
    const MemberStatus status = (*client)->status(member_patience);
    if (!status.answers) return unavailable("does not answer", url);
    return ServingMember{
        {Lineage{hex(MemberId{status.cluster_id.value})}, Epoch{},
         name_of(**client, status.member_id), to_text(status.version), status.cluster_id, url},
        std::move(*client),
        {},
        keys.empty() ? keys : keys / pki::signing_key_file,
        etcd::ClientPort{url, tls}};
}

Result<std::vector<Loss>> losses_of_files(const fs::path& data) {
    const disk::MemberFiles files = disk::files_of_member(etcd_data_in(data) / "member");
    const auto log = disk::read_member_log(files);
    if (!log) return tl::unexpected(log.error());
    return losses_by_log(*log, files.wal);
}

Result<ServingMember> member_of_files(const fs::path& data, const std::string& etcd,
                                      const fs::path& scratch, const Consent& consent) {
    const fs::path own = etcd_data_in(data);
    if (!present(own / "member")) return refused("holds no etcd data", data);
    const auto busy = disk::db_in_use(own);
    if (!busy) return tl::unexpected(busy.error());
    if (*busy)
        return refused("is in use by a running etcd; connect to it with --endpoint instead", data);
    const disk::MemberFiles files = disk::files_of_member(own / "member");
    const auto log = disk::read_member_log(files);
    if (!log) return tl::unexpected(log.error());
    if (!log->fault.empty() && !present(files.db)) return refused("holds no etcd data", data);
    if (auto agreed = check_consent(losses_by_log(*log, files.wal), consent, data); !agreed)
        return tl::unexpected(agreed.error());
    if (auto made = make_directory(scratch / "data"); !made) return tl::unexpected(made.error());
    std::error_code error;
    fs::copy(own / "member", scratch / "data" / "member", fs::copy_options::recursive, error);
    if (error) return failed("copy " + data.string(), error.value(), scratch);
    // From 3.6 on etcd does not start on v2 keys.
    const bool db_alone = !log->fault.empty() || (log->v2_keys != 0U && !log->is_ahead);
    auto member = db_alone ? member_of_db({}, scratch) : member_of_copy(etcd, scratch);
    if (!member && member.error().kind == FailureKind::refused && log->v2_keys != 0U)
        return refused(
            "has its last writes only in its log, which etcd 3.6 and later cannot replay "
            "beside v2 keys; start its own etcd, stop it cleanly, and try again (" +
                member.error().what + ")",
            data);
    if (!member) return member;
    revisions::Origin& origin = member->origin;
    const machine::Layout home = home_at(home_at(data).root().parent_path());
    origin.etcd_cluster = log->cluster;
    origin.lineage = Lineage{timeline_text(origin.etcd_cluster)};
    origin.member = data.filename();
    origin.name = cluster_name(home_at(data));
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
    const auto program = find_etcd(etcd);
    if (!program) return tl::unexpected(program.error());
    if (auto kept = disk::commit_whole_log(scratch / "data" / "member" / "wal"); !kept)
        return tl::unexpected(kept.error());
    // Without certificates every user of the machine could read the Secrets meanwhile.
    if (auto made = pki::ensure_pki(scratch / "pki", agent::names_on_one_machine); !made)
        return tl::unexpected(made.error());
    auto started = agent::PrivateEtcd::start({program->path,
                                              scratch / "data",
                                              scratch / "etcd.log",
                                              "snapshot",
                                              scratch / "pki",
                                              {"--force-new-cluster"}},
                                             deadline);
    if (!started) return tl::unexpected(started.error());
    std::shared_ptr<agent::PrivateEtcd> runs = std::move(*started);
    revisions::Origin origin;
    origin.etcd_version = to_text(program->version);
    const auto answer = runs->client().hash(Revision{1}, deadline);  // a snapshot needs the same
    const auto* no = std::get_if<Refused>(&answer);
    if (no == nullptr || !etcd::is_about_users(*no))
        return ServingMember{origin, std::shared_ptr<etcd::Client>(runs, &runs->client())};
    runs.reset();  // its database has the whole log then
    return member_of_db(origin, scratch);
}

}  // namespace quorate::cli
