#include "adapters/backup/read_back.hpp"

#include <algorithm>

#include "adapters/backup/tail.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "core/rules/backup/choice.hpp"

template <>
struct quorate::JsonFields<quorate::VerifiedBackup> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.snapshot);
        field("revision", x.revision);
        field("complete_at_us", x.complete_at);
        field("newest_snapshot", x.newest_snapshot);
        field("left_snapshot", x.left_snapshot);
        field("left_revision", x.left_revision);
        field("write_error", x.write_error);
    }
};

template <>
struct quorate::JsonFields<quorate::backup::ReadBackRequest> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("epoch", x.epoch);
        field("signer", x.signer);
        field("before", x.before);
    }
};

namespace quorate::backup {

Result<VerifiedBackup> read_back(store::ObjectStore& store, const ReadBackRequest& request) {
    const Listed listed = QUORATE_TRY(list_snapshots(store));
    VerifiedBackup found;
    const Manifest* best = nullptr;
    std::vector<Piece> pieces;
    for (const Manifest& one : listed.snapshots) {
        if (one.origin.lineage != request.lineage || one.origin.epoch != request.epoch ||
            (!request.signer.empty() && one.signer != request.signer))
            continue;
        found.newest_snapshot = one.name;
        std::vector<Piece> own = pieces_of(listed.objects, one);
        const Revision reach = own.empty() ? one.content.revision : own.back().last;
        if (best != nullptr && reach < found.revision) continue;
        best = &one;
        pieces = std::move(own);
        found.snapshot = one.name;
        found.revision = reach;
        found.complete_at = pieces.empty() ? one.taken_at : pieces.back().complete_at;
    }
    // The last verified state must not be replaced by an older one without a word.
    for (const Failure& damage : listed.damaged)
        if (!request.before.snapshot.empty() && damage.where.starts_with(request.before.snapshot) &&
            found.revision < request.before.revision)
            return std::unexpected(damage);
    if (best == nullptr && !listed.damaged.empty()) return std::unexpected(listed.damaged.back());
    if (best == nullptr) return found;
    const bool is_known = found.snapshot == request.before.snapshot;
    if (has_piece_after(found.revision, listed.objects, *best) ||
        (is_known && found.revision < request.before.revision))
        return refused(
            "changes after revision " + std::to_string(found.revision.value) + " are missing",
            best->name);
    const std::vector<StoredBackup> stored = stored_backups(listed);
    if (const auto left = left_history(
            stored,
            {.lineage = request.lineage, .epoch = request.epoch, .signer = request.signer})) {
        found.left_snapshot = stored[*left].snapshot;
        found.left_revision = stored[*left].reach();
    }
    if (const auto error = store.write_error()) found.write_error = error.message();
    if (!is_known) QUORATE_TRY(verify_stored(store, *best));
    const std::size_t first = pieces.size() - std::min(pieces.size(), pieces_read_back_max);
    for (std::size_t i = first; i < pieces.size(); ++i)
        if (!is_known || pieces[i].last > request.before.revision)
            QUORATE_TRY(verify_stored(store, pieces[i]));
    return found;
}

std::string read_back_text(const ReadBackRequest& request) { return json_line(encoded(request)); }

std::string answer_read_back(const std::string& store, const std::string& request_text) {
    const auto found = [&]() -> Result<VerifiedBackup> {
        const auto request =
            QUORATE_TRY(decoded_strictly<ReadBackRequest>(parse_json(request_text), "the request"));
        const auto opened = QUORATE_TRY(store::open_store(store));
        return read_back(*opened, request);
    }();
    if (found) return json_line({{"verified", encoded(*found)}});
    return json_line({{"kind", encoded(found.error().kind)}, {"failure", text_of(found.error())}});
}

Result<VerifiedBackup> verified_backup_in(const std::string& output) {
    // Warnings may come before the answer.
    const std::string text = output.substr(0, output.find_last_not_of('\n') + 1);
    const std::string line = text.substr(text.rfind('\n') + 1);
    const nlohmann::json answer = parse_json(line);
    if (!answer.is_object()) return unavailable("has not answered: " + line, "the reader");
    if (answer.contains("verified")) return decoded<VerifiedBackup>(answer["verified"]);
    return std::unexpected(
        Failure{decoded<FailureKind>(field(answer, "/kind")), text_field(answer, "/failure"), ""});
}

}  // namespace quorate::backup
