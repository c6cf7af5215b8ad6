#include "adapters/backup/local_copy.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "adapters/backup/tail.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"

namespace quorate::backup {
namespace {

constexpr std::size_t local_part_size = std::size_t{1} << 20;

// With `object` it asks for bytes, with `snapshot` for files, and otherwise for the chains.
struct LocalRequest {
    Lineage lineage;
    std::string snapshot = {};
    std::string after = {};
    std::string object = {};
    std::uint64_t offset = 0;
};

struct LocalChains {
    std::vector<LocalChain> chains;
    std::string written;
};

struct LocalFiles {
    std::optional<std::vector<store::Object>> files;
};

}  // namespace
}  // namespace quorate::backup

template <>
struct quorate::JsonFields<quorate::backup::LocalRequest> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("snapshot", x.snapshot);
        field("after", x.after);
        field("object", x.object);
        field("offset", x.offset);
    }
};

template <>
struct quorate::JsonFields<quorate::LocalChain> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.snapshot);
        field("first", x.first);
        field("reach", x.reach);
        field("last_piece", x.last_piece);
        field("snapshot_bytes", x.snapshot_size);
        field("changes_bytes", x.changes_size);
        field("snapshot_files", x.snapshot_files);
        field("pieces", x.pieces);
        field("whole", x.is_whole);
    }
};

template <>
struct quorate::JsonFields<quorate::backup::LocalChains> {
    static void of(auto& field, auto& x) {
        field("chains", x.chains);
        field("written", x.written);
    }
};

template <>
struct quorate::JsonFields<quorate::store::Object> {
    static void of(auto& field, auto& x) {
        field("name", x.name);
        field("bytes", x.size);
    }
};

template <>
struct quorate::JsonFields<quorate::backup::LocalFiles> {
    static void of(auto& field, auto& x) { field("files", x.files); }
};

namespace quorate::backup {
namespace {

class LocalCopier {
  public:
    LocalCopier(const AskReplica& ask, LocalStore& store, const Lineage& lineage)
        : ask_(ask), store_(store), lineage_(lineage) {}

    Result<void> copy(bool writes) {
        auto [theirs, written] = QUORATE_TRY(asked<LocalChains>({lineage_}));
        if (!writes && !written.empty()) store_.prefer(written);
        const std::vector<LocalChain> own = store_.chains();
        const auto newest = std::ranges::max_element(own, {}, &LocalChain::first);
        const std::vector<std::string> too_old = QUORATE_TRY(without_room(own, theirs, written));
        std::ranges::sort(theirs, std::ranges::greater(), &LocalChain::first);
        for (const LocalChain& chain : theirs) {
            if (std::ranges::count(too_old, chain.snapshot) > 0) continue;
            const auto same = std::ranges::find(own, chain.snapshot, &LocalChain::snapshot);
            const bool has_chain = same != own.end();
            const ChainCopy how =
                copy_of({.own = has_chain ? &*same : nullptr,
                         .theirs = chain,
                         .has_their_last_piece = store_.has(chain.last_piece),
                         .is_written_here = writes && has_chain && same->is_whole && same == newest,
                         .is_written_there = chain.snapshot == written});
            if (how != ChainCopy::none)
                QUORATE_TRY(copy_chain(chain.snapshot, has_chain ? same->last_piece : "", how));
        }
        return {};
    }

  private:
    template <class Answer>
    Result<Answer> asked(const LocalRequest& request) const {
        const std::string answer = QUORATE_TRY(ask_(json_line(encoded(request))));
        return decoded_strictly<Answer>(parse_json(answer, answer.size()), "the answer");
    }

    // The chains that would be dropped at once if this replica had all of both.
    Result<std::vector<std::string>> without_room(std::vector<LocalChain> all,
                                                  const std::vector<LocalChain>& theirs,
                                                  const std::string& written) const {
        for (const LocalChain& chain : theirs) {
            const auto same = std::ranges::find(all, chain.snapshot, &LocalChain::snapshot);
            if (same == all.end())
                all.push_back(chain);
            else if (!same->is_whole || same->reach < chain.reach)
                *same = chain;
        }
        // With a margin, so that a chain which a write has just pushed out is not copied again.
        const Bytes room = local_room(QUORATE_TRY(store_.disk()));
        auto dropped = chains_to_drop(std::move(all), Bytes{room.value / 8 * 7}, written);
        std::erase(dropped, written);
        const auto current = std::ranges::find(theirs, written, &LocalChain::snapshot);
        if (current != theirs.end() && size_of(*current) > room)
            return failure_of(FailureCause::full_disk,
                              "has room for " + render_size(room.value) + ", and needs " +
                                  render_size(size_of(*current).value),
                              store_.directory());
        return dropped;
    }

    Result<void> copy_chain(const std::string& snapshot, const std::string& after, ChainCopy how) {
        auto files = QUORATE_TRY(asked<LocalFiles>({lineage_, snapshot, after})).files;
        if (!files && how == ChainCopy::replace) {
            files = QUORATE_TRY(asked<LocalFiles>({lineage_, snapshot})).files;
            if (files) QUORATE_TRY(remove_other_pieces(snapshot, *files));
        }
        if (!files) return {};
        for (const store::Object& file : *files)
            if (!store_.has(file.name)) QUORATE_TRY(copy_file(file));
        return {};
    }

    // The last piece goes first, so that the rest is a row without a hole at any moment.
    Result<void> remove_other_pieces(const std::string& snapshot,
                                     const std::vector<store::Object>& theirs) {
        std::set<std::string_view> kept;
        for (const store::Object& file : theirs)
            kept.insert(file.name);
        auto own = store_.objects_of(snapshot).value_or(std::vector<store::Object>());
        std::ranges::reverse(own);
        for (const store::Object& file : own)
            if (piece_of(file.name, snapshot) && !kept.contains(file.name))
                QUORATE_TRY(store_.remove(file.name));
        return {};
    }

    Result<void> copy_file(const store::Object& file) {
        const auto upload = QUORATE_TRY(store_.create(file.name));
        for (LocalRequest part{.lineage = lineage_, .object = file.name};
             part.offset < file.size;) {
            const std::string bytes = QUORATE_TRY(ask_(json_line(encoded(part))));
            part.offset += bytes.size();
            if (bytes.empty() || part.offset > file.size)
                return unavailable("has changed its size", file.name);
            QUORATE_TRY(upload->write(bytes));
        }
        return upload->finish();
    }

    const AskReplica& ask_;
    LocalStore& store_;
    const Lineage& lineage_;
};

}  // namespace

Result<std::string> answer_local_request(LocalStore& store, const Lineage& lineage,
                                         const std::string& written, std::string_view request) {
    const auto asked = QUORATE_TRY(
        decoded_strictly<LocalRequest>(parse_json(request, small_file_max), "the request"));
    if (asked.lineage != lineage || !store.is_of(lineage))
        return refused("has no local backup of that cluster", "this replica");
    if (!asked.object.empty()) return store.read_part(asked.object, asked.offset, local_part_size);
    if (asked.snapshot.empty()) return json_line(encoded(LocalChains{store.chains(), written}));
    return json_line(encoded(LocalFiles{store.objects_of(asked.snapshot, asked.after)}));
}

Result<void> copy_local_backup(const AskReplica& ask, LocalStore& store, const Lineage& lineage,
                               bool writes) {
    return LocalCopier(ask, store, lineage).copy(writes);
}

}  // namespace quorate::backup
