#include "tools/quorate/ordered_restore.hpp"

#include <charconv>
#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>
#include <thread>

#include "adapters/base/files.hpp"
#include "adapters/revisions/archive.hpp"
#include "adapters/revisions/content.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/json_text.hpp"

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

// With today's data.
std::string how_to_give_up() {
    return "abort the restore: kubectl annotate statefulset NAME " +
           std::string(restore_annotation) + "-";
}

Result<void> restore(const RestorePlace& place, const Received& received, Revision served) {
    RestoredVolume volume(place);
    const auto prepared = volume.prepare({.place = received.snapshot(), .name = {}}, served);
    if (!prepared) {
        auto [kind, what, where] = prepared.error();
        return tl::unexpected(Failure{kind, what + "; or " + how_to_give_up(), where});
    }
    if (auto put = volume.put_in_place("replaced-by-restore"); !put) return put;
    warn("restored the snapshot; the other replicas will join this replica");
    return remove_tree(received.folder);
}

}  // namespace

std::string to_text(const RestoreOrder& order) {
    return order.token + " " + std::to_string(order.epoch.value);
}

std::optional<RestoreOrder> restore_order_in(const Json& statefulset) {
    const std::string text = statefulset.value("/metadata/annotations"_json_pointer, Json::object())
                                 .value(restore_annotation, "");
    const std::size_t space = text.find(' ');
    RestoreOrder order{text.substr(0, space), {}};
    if (space == std::string::npos) return std::nullopt;
    std::from_chars(text.data() + space + 1, text.data() + text.size(), order.epoch.value);
    return order;
}

Result<void> receive_snapshot(const disk::Volume& volume, const std::string& token,
                              Revision served) {
    const Received received(volume);
    if (auto gone = remove_tree(received.folder); !gone) return gone;
    if (auto made = make_directory(received.folder); !made) return made;
    if (auto unpacked = revisions::unpack_snapshot("/dev/stdin", received.snapshot()); !unpacked)
        return unpacked;
    if (const auto content = revisions::read_content(received.snapshot()); !content)
        return tl::unexpected(content.error());
    RestorePlace place;
    place.volume = volume;
    place.quota.value = std::numeric_limits<std::uint64_t>::max();  // only the agent knows it
    if (auto fits = check_size(place, received.snapshot()); !fits) {
        static_cast<void>(remove_tree(received.folder).has_value());
        return fits;
    }
    return replace_file(received.order(),
                        json_line({{"token", token}, {"served", served.value}}) + "\n");
}

Result<void> carry_out_restore(const std::function<std::optional<RestoreOrder>()>& read_order,
                               Ordinal self, const RestorePlace& place) {
    const Received received(place.volume);
    for (std::string last;;) {
        const auto order = read_order();
        if (!order) return {};
        const auto record = place.store->record();
        if (record && (!*record || (*record)->epoch != order->epoch)) return {};
        std::string line = "waiting for replica 0 to restore a snapshot";
        if (record && self == Ordinal{0}) {
            if (const auto served = served_before(received, order->token))
                return restore(place, received, *served);
            line =
                "the snapshot to restore is not on this volume. Repeat kubectl quorate restore "
                "apply, or " +
                how_to_give_up();
        }
        if (line != last) warn(line);
        last = line;
        std::this_thread::sleep_for(std::chrono::seconds(1));  // no agent watches the objects yet
    }
}

}  // namespace quorate::cli
