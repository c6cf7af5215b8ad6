#include "tools/quorate/restored_volume.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/full_disk.hpp"
#include "adapters/base/random.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/revisions/users.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "core/base/limits.hpp"
#include "core/rules/record_edits.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/give_up.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr Span deadline = minutes(10);  // a large store takes minutes on a slow disk

std::string in_mib(std::uint64_t size) { return std::to_string(size >> 20) + " MiB"; }

Result<void> check_fits(const RestorePlace& place, const fs::path& snapshot) {
    // The log that etcdutl begins, and what an agent keeps free (former_data.cpp): with less, it
    // would delete the data that this restore sets aside.
    constexpr std::uint64_t beside = std::uint64_t{64 + 160} << 20;
    std::error_code error;
    const std::uint64_t size = fs::file_size(snapshot, error);
    if (error) return failed("read", error.value(), snapshot);
    if (size > place.quota.value)
        return refused("holds " + in_mib(size) + ", and etcd's quota is " +
                           in_mib(place.quota.value) + "; raise --quota-backend-bytes",
                       "the snapshot");
    return check_room(disk::workplace(place.volume), size + beside);
}

}  // namespace

Source source_at(const RestorePlace& place, Source source) {
    source.etcd = place.etcd;
    source.quota = place.quota;
    source.tls = place.pki.has_value();
    return source;
}

Result<AuthFacts> auth_facts_at(const RestorePlace& place, const fs::path& snapshot) {
    const auto users = revisions::read_users(snapshot);
    if (!users) return tl::unexpected(users.error());
    AuthFacts facts = revisions::auth_facts(*users);
    facts.tls = place.pki.has_value();
    // A database that is missing or damaged has no authentication that could be kept.
    const auto today = revisions::read_users(place.volume.root / "etcd/member/snap/db");
    facts.enabled_today = today && today->enabled;
    return facts;
}

std::string admission_in_words() {
    return std::string("etcd's authentication stays on; the agents need the user \"") +
           pki::client_name +
           "\" with the role root, so it is added, and the cluster's client.crt has full access";
}

std::int64_t revision_jump() {
    constexpr Instant year_2026{1'767'225'600'000'000};
    constexpr std::int64_t writes_a_second = 100;
    const std::int64_t seconds_since = (clock::wall() - year_2026).us / 1'000'000;
    return 1'000'000 + std::max<std::int64_t>(seconds_since, 0) * writes_a_second;
}

Failure with_advice(Failure failure, const disk::Volume& volume) {
    const auto kept = disk::kept_data(volume);
    if (is_full_disk(failure) && kept && !kept->empty())
        failure.what += ", for example by deleting set-aside data; see quorate set-aside list";
    return failure;
}

Result<void> check_size(const RestorePlace& place, const fs::path& snapshot) {
    std::error_code error;
    if (fs::file_size(snapshot, error) <= place.quota.value) return check_fits(place, snapshot);
    // What is deleted does not come back, and may be most of it.
    const Scratch without(snapshot.string() + ".compacted");
    revisions::Compaction compaction({snapshot, Revision{}});
    if (auto begun = compaction.write_without_keys(without.path()); !begun)
        return tl::unexpected(begun.error());
    if (auto added = compaction.add_keys(without.path()); !added) return added;
    return check_fits(place, without.path());
}

struct RestoredVolume::Parts {
    fs::path work() const { return disk::workplace(place.volume) / "from-snapshot"; }
    fs::path snapshot() const { return work() / "snapshot.db"; }
    fs::path changes() const { return work() / "changes.db"; }  // after it, if there are any
    fs::path without_keys() const { return work() / "without-keys.db"; }

    Result<void> begin() {
        std::error_code ignored;
        fs::remove_all(work(), ignored);  // of a run that was killed
        for (const fs::path& folder : {work(), place.log.parent_path()})
            if (auto made = make_directory(folder); !made) return made;
        return {};
    }

    // What the restored cluster must not share with the former one is in the record.
    agent::RestoredMember member_from(const fs::path& file) {
        record = next_record();
        return {
            file, work() / "restored", place.log, place.own.name, place.own.peer_url, record.token,
            auth};
    }

    // `losses`: those that the fetch has found. `where`: the source.
    Result<void> agree(std::vector<Loss> losses, const Consent& consent, const std::string& where) {
        const auto facts = auth_facts_at(place, snapshot());
        if (!facts) return tl::unexpected(facts.error());
        for (const Loss& loss : losses_of(*facts))
            losses.push_back(loss);
        if (auto agreed = check_consent(losses, consent, where); !agreed) return agreed;
        auth = auth_step(*facts);
        if (auth == AuthStep::admit_agents) warn(admission_in_words());
        return {};
    }

    // The replicas may need the room.
    void delete_sources() const {
        std::error_code ignored;
        for (const fs::path& file : {snapshot(), changes(), without_keys()})
            fs::remove(file, ignored);
    }

    // Of a store that begins after all revisions that clients may have seen.
    Result<void> make_later_data(Revision served, const std::vector<Fork>& ancestry) {
        const auto tool = agent::restore_tool(place.etcd, place.etcd_version);
        if (!tool) return tl::unexpected(tool.error());
        const agent::RestoredMember member = member_from(without_keys());
        return agent::restore_compacted(
            *tool, member,
            {snapshot(), served, revision_jump(), changes(),
             revisions::ancestry_record(record.lineage, record.epoch, ancestry)},
            deadline);
    }

    Result<void> make_same_data() {
        const auto tool = agent::restore_tool(place.etcd, place.etcd_version);
        if (!tool) return tl::unexpected(tool.error());
        return agent::restore_by_moving(*tool, member_from(without_keys()), snapshot(), deadline);
    }

    // With a new nonce: the volume may have been one that the cluster no longer used, and if it is
    // lost before its first start, the nonce in the record shows that. With a copy of the record,
    // in case the host loses it or goes back to an older one.
    Result<void> stamp() {
        ReplicaEntry& own = record.replicas[Ordinal{0}];
        own.nonce = Nonce{random_number()};
        own.nonce_next = Nonce{};
        VolumeIdentity identity;
        identity.lineage = record.lineage;
        identity.epoch = record.epoch;
        identity.nonce = own.nonce;
        identity.data_seen = true;
        identity.record = record;
        return disk::stamp(place.volume, identity);
    }

    // Written last: without it no agent starts etcd on the volume. Replicas that wait for the
    // cluster change the record, too: each writes that its volume is empty.
    Result<void> write_record() {
        for (int tries_left = 2 * limits::replicas_max;; --tries_left) {
            const auto written = place.store->swap({before, record, Fence{}});
            if (!written) return tl::unexpected(written.error());
            if (!written->conflict) return {};
            const ClusterRecord prepared = std::exchange(record, next_record());
            if (record.token != prepared.token || tries_left == 0 || place.only_at)
                return refused(
                    "the cluster record was changed in the meantime; repeat this command",
                    place.own.name);
            record.replicas[Ordinal{0}] = *prepared.replicas.find(Ordinal{0});
        }
    }

    ClusterRecord next_record() {
        const auto known = place.store->record();
        Facts facts;
        facts.settings.home = place.home;
        if (known && *known && is_founded(**known)) {
            facts.record = **known;
        } else {
            facts.record = ClusterRecord{};
            facts.record->lineage = fresh;
        }
        before = known && *known ? (*known)->revision : RecordRevision{};
        ClusterRecord next = with_new_epoch(facts);
        next.revision = RecordRevision{before.value + 1};
        return next;
    }

    RestorePlace place;
    const Lineage fresh = random_uuid();  // of a cluster that begins here
    AuthStep auth = AuthStep::keep;
    RecordRevision before;
    ClusterRecord record;
};

RestoredVolume::RestoredVolume(RestorePlace place) : parts_(std::make_unique<Parts>()) {
    parts_->place = std::move(place);
}

RestoredVolume::~RestoredVolume() {
    std::error_code ignored;
    fs::remove_all(parts_->work(), ignored);
}

Result<std::string> RestoredVolume::prepare(const Source& source, Revision served) {
    const disk::Volume& volume = parts_->place.volume;
    if (auto begun = parts_->begin(); !begun)
        return tl::unexpected(with_advice(begun.error(), volume));
    auto fetched = fetch(source_at(parts_->place, source), parts_->snapshot(), parts_->changes());
    if (!fetched) return tl::unexpected(with_advice(fetched.error(), volume));
    if (auto agreed = parts_->agree(fetched->losses, source.give_up, source.place); !agreed)
        return tl::unexpected(agreed.error());
    if (auto fits = check_size(parts_->place, parts_->snapshot()); !fits)
        return tl::unexpected(with_advice(fits.error(), volume));
    if (auto made = parts_->make_later_data(served, fetched->ancestry); !made)
        return tl::unexpected(with_advice(made.error(), volume));
    parts_->delete_sources();
    return std::move(fetched->title);
}

Result<void> RestoredVolume::prepare_unchanged(const Write& write, const Consent& consent) {
    if (auto begun = parts_->begin(); !begun) return begun;
    if (auto written = write(parts_->snapshot()); !written) return written;
    if (auto agreed = parts_->agree({}, consent, "the old store"); !agreed) return agreed;
    if (auto fits = check_fits(parts_->place, parts_->snapshot()); !fits) return fits;
    auto made = parts_->make_same_data();
    parts_->delete_sources();
    return made;
}

Result<void> RestoredVolume::put_in_place(const std::string& why) {
    Parts& parts = *parts_;
    const std::string token = parts.record.token;
    parts.record = parts.next_record();  // agents may have written since
    if (parts.record.token != token)
        return refused("the cluster was rebuilt in the meantime; repeat this command",
                       parts.place.own.name);
    if (parts.place.only_at && parts.before != *parts.place.only_at)
        return refused("another replica has started in the meantime", parts.place.own.name);
    if (auto marked = replace_file(parts.place.mark, ""); !marked) return marked;
    if (auto aside = disk::set_aside(parts.place.volume, {why, clock::wall()}); !aside)
        return tl::unexpected(aside.error());
    if (auto adopted = disk::adopt(parts.place.volume, parts.work() / "restored"); !adopted)
        return adopted;
    if (auto stamped = parts.stamp(); !stamped) return stamped;
    if (auto written = parts.write_record(); !written) return written;
    std::error_code error;
    // If the mark stayed, the next start would take this data for half of a restore.
    if (!fs::remove(parts.place.mark, error))
        return failed("delete", error.value(), parts.place.mark);
    return {};
}

}  // namespace quorate::cli
