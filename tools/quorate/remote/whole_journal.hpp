// A journal as replay and report read it: from its oldest record on.
#pragma once

#include "adapters/journal/source.hpp"
#include "replay/replay.hpp"

namespace quorate::cli {

class WholeJournal final : public replay::Source {
  public:
    static Result<WholeJournal> of(const journal::Source& source) {
        WholeJournal whole(source);
        if (source.first() == EventSeq{1}) return whole;
        auto oldest = source.snapshot(EventSeq{source.first().value - 1});
        if (!oldest) return std::unexpected(oldest.error());
        if (!*oldest)
            return refused("its first record is " + std::to_string(source.first().value) +
                               " and the state before that record is missing",
                           "journal");
        whole.snapshot_ = replay::Snapshot{(*oldest)->at, (*oldest)->bytes};
        return whole;
    }

    const std::optional<replay::Snapshot>& snapshot() const override { return snapshot_; }

    std::string for_each(const Visit& visit) const override {
        const auto read =
            source_.for_each(source_.first(), [&](EventSeq seq, std::string_view entry) {
                visit(seq, entry);
                return true;
            });
        return read ? std::string() : text_of(read.error());
    }

  private:
    explicit WholeJournal(const journal::Source& source) : source_(source) {}

    const journal::Source& source_;
    std::optional<replay::Snapshot> snapshot_;
};

}  // namespace quorate::cli
