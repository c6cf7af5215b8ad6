// Which decisions `quorate explain` shows.
#include "adapters/questions/records.hpp"

#include <gmock/gmock.h>

#include "core/model/observation.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"

namespace quorate::questions {
namespace {

using testing::ElementsAre;

class Records final : public journal::Source {
  public:
    void add(Observation seen, const std::string& detail) {
        const Event event{EventSeq{all_.size() + 1}, {}, std::move(seen)};
        Decision decision;
        decision.hits.emplace_back().detail = detail;
        all_.push_back(wire::encode_entry({wire::encode(event), wire::encode(decision), {}}));
    }
    void add_refusal(const std::string& detail) {
        add(CommandEnded{CommandId{all_.size()}, Refused{Refusal::not_possible, "no"}, {}}, detail);
    }
    std::vector<std::uint64_t> shown(std::size_t count, DecisionKinds which) const {
        const auto decisions = last_decisions(*this, count, which);
        std::vector<std::uint64_t> events;
        for (const Explained& one : decisions.value())
            events.push_back(one.seq.value);
        return events;
    }

    const std::string& owner() const override { return owner_; }
    EventSeq first() const override { return {1}; }
    EventSeq last() const override { return {all_.size()}; }
    Result<std::optional<journal::Snapshot>> snapshot(EventSeq) const override {
        return std::optional<journal::Snapshot>();
    }
    Result<void> for_each(EventSeq from, const journal::Visit& visit) const override {
        while (from <= last() && visit(from, all_[from.value - 1]))
            ++from.value;
        return {};
    }

  private:
    std::string owner_ = "quorate-0";
    std::vector<std::string> all_;
};

TEST(Explain, RetriesDoNotPushTheirCauseOutOfSight) {
    Records records;
    records.add(EtcdExited{}, "the cause");
    for (int round = 0; round < 20; ++round) {
        records.add_refusal("one step");
        records.add_refusal("the other step");
    }
    EXPECT_THAT(records.shown(5, DecisionKinds::main), ElementsAre(1, 40, 41));
    EXPECT_THAT(records.shown(5, DecisionKinds::all), ElementsAre(37, 38, 39, 40, 41));
}

TEST(Explain, AFaultThatComesBackLaterIsShownAgain) {
    Records records;
    for (const char* detail : {"a crash", "a repair", "its end", "a crash"})
        records.add(EtcdExited{}, detail);
    EXPECT_THAT(records.shown(5, DecisionKinds::main), ElementsAre(1, 2, 3, 4));
}

TEST(Explain, RoutineStepsAreNoMainDecisions) {
    Records records;
    records.add(CommandEnded{CommandId{1}, Done{}, {}}, "routine");
    records.add_refusal("refused");
    EXPECT_THAT(records.shown(5, DecisionKinds::main), ElementsAre(2));
}

}  // namespace
}  // namespace quorate::questions
