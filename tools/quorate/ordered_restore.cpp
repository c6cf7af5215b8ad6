#include "tools/quorate/ordered_restore.hpp"

#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>
#include <thread>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/json_field.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/begin_in_pod.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/json_text.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

// The snapshot, and the file that says what it is for, which is written last.
struct Received {
    explicit Received(const disk::Volume& volume)
        : folder(disk::workplace(volume) / "snapshot-to-restore") {}
    fs::path snapshot() const { return folder / "snapshot.db"; }
    fs::path order() const { return folder / "order.json"; }

    fs::path folder;
};

// nullopt: it is not on this volume.
std::optional<Revision> served_before(const Received& received, const std::string& token) {
    const auto text = read_file(received.order());
    if (!text || !*text) return std::nullopt;
    const Json order = json_in(**text);
    if (!order.is_object() || order.value("token", "") != token) return std::nullopt;
    return Revision{order.value("served", std::int64_t{0})};
}

Source source_of(const Received& received) {
    const Json order = json_in(read_file(received.order()).value_or(std::nullopt).value_or(""));
    return {.place = received.snapshot(),
            .name = {},
            .give_up = consent_of(text_field(order, "/give_up")).value_or(Consent{}),
            .ancestry = revisions::parse_ancestry(text_field(order, "/parents"))};
}

struct OrderInForce {
    RecordRevision stopped_at;
    Revision served;
};

// Waits until this replica is to restore, or may start with the data that it has (nullopt).
std::optional<OrderInForce> await_verdict(const ReadRestoreOrder& read_order, Ordinal self,
                                          const RestorePlace& place) {
    for (std::string last_printed;;) {
        const auto order = read_order();
        RestoreOrderCase input{.self = self,
                               .now = clock::wall(),
                               .order_is_known = order.has_value(),
                               .order = order.value_or(std::nullopt)};
        std::string trouble = order ? "" : ": " + text_of(order.error());
        std::optional<Revision> served;
        if (input.order) {
            const auto record = place.store->record();
            if (record) input.record = *record ? (*record)->revision : RecordRevision{};
            if (!record) trouble = ": " + text_of(record.error());
            served = served_before(Received(place.volume), input.order->token);
            input.has_snapshot = served.has_value();
        }
        const RestoreVerdict verdict = restore_verdict(input);
        if (*verdict.because != '\0' && verdict.because != last_printed)
            warn(verdict.because + trouble);
        last_printed = verdict.because;
        if (verdict.action == RestoreAction::start) return std::nullopt;
        if (verdict.action == RestoreAction::restore) return OrderInForce{*input.record, *served};
        std::this_thread::sleep_for(std::chrono::seconds(1));  // no agent watches the objects yet
    }
}

// A Failure: the data may be half replaced, and the next start of the container goes on from there.
Result<void> restore_if_ordered(const ReadRestoreOrder& read_order, Ordinal self,
                                RestorePlace place) {
    const auto order = await_verdict(read_order, self, place);
    if (!order) return {};
    place.only_at = order->stopped_at;
    RestoredVolume volume(place);
    const Received received(place.volume);
    const auto prepared = volume.prepare(source_of(received), order->served);
    if (!prepared) {
        warn("cannot restore the snapshot, and starts without it: " + text_of(prepared.error()));
        return {};
    }
    // That may have taken minutes, in which the order was withdrawn or has expired.
    if (!await_verdict(read_order, self, place)) return {};
    if (auto put = volume.put_in_place("replaced-by-restore"); !put) return put;
    warn("restored the snapshot; the other replicas will join this replica");
    return {};
}

// A restore that was interrupted just before it wrote the record has left its data on the volume,
// with a copy of the new record. The agent would write that copy, and so finish a void restore.
Result<void> take_back_unrecorded_restore(const RestorePlace& place) {
    const auto record = await_record(*place.store);
    auto identity = disk::read_identity(place.volume);
    if (!identity) return tl::unexpected(identity.error());
    if (record && *identity && (*identity)->epoch > record->epoch) {
        const auto aside = disk::set_aside(place.volume, {"interrupted-restore", clock::wall()});
        if (!aside) return tl::unexpected(aside.error());
        (*identity)->epoch = record->epoch;
        (*identity)->record.reset();
        if (auto stamped = disk::stamp(place.volume, **identity); !stamped) return stamped;
        warn("an interrupted restore is void; the data that it replaced is in " +
             (place.volume.root / "set-aside").string());
    }
    return remove_tree(place.mark);
}

}  // namespace

std::string to_text(const RestoreOrder& order) {
    Json json = {{"token", order.token},
                 {"snapshot", order.snapshot},
                 {"epoch", order.epoch.value},
                 {"expires_at", utc_stamp_ms(order.expires_at)}};
    if (order.stopped_at) json["record_revision"] = order.stopped_at->value;
    return json_line(json);
}

std::optional<RestoreOrder> restore_order_in(const Json& statefulset) {
    const Json& annotations = field(statefulset, "/metadata/annotations");
    const auto text = annotations.find(restore_annotation);
    if (text == annotations.end() || !text->is_string()) return std::nullopt;
    const Json json = json_in(text->get<std::string>());
    const auto expires_at = parse_utc(text_field(json, "/expires_at"));
    if (!expires_at) return std::nullopt;
    RestoreOrder order{text_field(json, "/token"), text_field(json, "/snapshot"),
                       Epoch{static_cast<std::uint64_t>(number_field(json, "/epoch"))},
                       *expires_at};
    if (const std::int64_t revision = number_field(json, "/record_revision"); revision > 0)
        order.stopped_at = RecordRevision{static_cast<std::uint64_t>(revision)};
    return order;
}

Result<void> receive_snapshot(const fs::path& from, const disk::Volume& volume,
                              const std::string& token, Revision served, const std::string& parents,
                              const Consent& consent) {
    const Received received(volume);
    if (auto gone = remove_tree(received.folder); !gone) return gone;
    if (auto made = make_directory(received.folder); !made) return made;
    RestorePlace place;
    place.volume = volume;
    place.quota.value = std::numeric_limits<std::uint64_t>::max();  // only the agent knows it
    place.pki = pod_pki_dir;
    const revisions::Unpacking how{
        received.folder / "unpacked", {}, revisions::backup_size_max(place.quota)};
    if (auto unpacked = revisions::unpack_backup(from, received.snapshot(), how); !unpacked)
        return tl::unexpected(unpacked.error());
    if (const auto content = revisions::read_content(received.snapshot()); !content)
        return tl::unexpected(content.error());
    // The plan cannot see today's authentication while no member serves.
    const auto auth = auth_facts_at(place, received.snapshot());
    if (!auth) return tl::unexpected(auth.error());
    auto usable = check_consent(losses_of(*auth), consent, "the snapshot");
    if (usable) usable = check_size(place, received.snapshot());
    if (!usable) {
        static_cast<void>(remove_tree(received.folder).has_value());
        return usable;
    }
    return replace_file(received.order(), json_line({{"token", token},
                                                     {"served", served.value},
                                                     {"parents", parents},
                                                     {"give_up", words_of(consent)}}) +
                                              "\n");
}

Result<void> carry_out_restore(const ReadRestoreOrder& read_order, Ordinal self,
                               const RestorePlace& place) {
    if (auto done = restore_if_ordered(read_order, self, place); !done) return done;
    const Received received(place.volume);
    if (present(received.order()) && present(place.mark))
        if (auto taken_back = take_back_unrecorded_restore(place); !taken_back) return taken_back;
    // A volume that cannot be written is for the agent to report.
    if (present(received.folder))
        if (auto removed = remove_tree(received.folder); !removed) warn(text_of(removed.error()));
    return {};
}

}  // namespace quorate::cli
