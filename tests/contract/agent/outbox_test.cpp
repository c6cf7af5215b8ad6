// Commands are checked again where they take effect: against the number of replicas that is desired
// now, the authority that is held now, and the clock (S11, S12). No etcd runs here, so a command
// that passes a check ends in another way.
#include "adapters/agent/outbox.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>

#include "adapters/clock/clock.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/record.hpp"
#include "tests/support/file_place.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

constexpr Desired three{3, PodManagement::parallel};
constexpr Desired one{1, PodManagement::parallel};

// Port 1 of the loopback, on which no process listens.
Settings alone() {
    Settings settings;
    settings.addresses = {{"replica-0", "http://127.0.0.1:1", "http://127.0.0.1:1"}};
    return settings;
}

// Its first renewal gets no answer.
struct SlowStore : test::FileStore {
    using FileStore::FileStore;
    Result<void> renew(Fence fence, Span ttl) override {
        return ++renewals == 1 ? unknown("timed out", "") : FileStore::renew(fence, ttl);
    }
    Result<bool> holds(Fence fence, Span margin) override {
        return lease_lasts ? Result<bool>(*lease_lasts) : FileStore::holds(fence, margin);
    }
    std::atomic<int> renewals = 0;
    std::optional<bool> lease_lasts;
};

class OutboxChecks : public testing::Test {
  protected:
    OutboxChecks() { std::filesystem::create_directories(layout_.cluster()); }
    ~OutboxChecks() override { tasks_.stop(); }

    void desire(Desired desired) {
        ASSERT_TRUE(machine::write_desired(layout_.desired(), desired));
    }
    std::optional<ClusterRecord> record() const { return *machine::read_record(layout_.record()); }

    CommandEnded carry(CommandBody body) {
        outcome_.reset();
        const std::vector<Command> commands{
            {CommandId{++last_}, clock::since_boot(), std::move(body)}};
        outbox_.release(commands);
        while (!outcome_)
            loop_.run_one(seconds(1));
        return *outcome_;
    }

    Fence acquire() {
        const CommandEnded ended = carry(AcquireLease{seconds(60)});
        return std::get<LeaseGranted>(ended.result).fence;
    }

    bool loses_lease_by_a_failed_renewal(bool lease_lasts) {
        store_.lease_lasts = lease_lasts;
        carry(AcquireLease{milliseconds(300)});
        while (!lease_was_lost_ && store_.renewals < 2)
            loop_.run_one(milliseconds(100));
        return lease_was_lost_;
    }

    static std::string refused(const CommandEnded& ended) {
        const auto* refused = std::get_if<Refused>(&ended.outcome);
        return refused == nullptr ? "" : refused->text;
    }

    Settings settings_ = alone();
    Desired assumed_ = three;  // what the core knows

  private:
    test::TempDir dir_;
    machine::Layout layout_{dir_.path()};
    AgentConfig config_ = [this] {
        AgentConfig config;
        config.paths.volume = dir_ / "volume";
        return config;
    }();
    SlowStore store_{layout_, Ordinal{0}};
    Loop loop_;
    Tasks tasks_{loop_, 1};
    Members members_{settings_, {"http://127.0.0.1:1", "http://127.0.0.1:1"}, {}};
    Prober prober_{loop_, tasks_, members_, settings_, [](const Observation&) {}};
    Outbox outbox_{loop_,
                   config_,
                   settings_,
                   store_,
                   tasks_,
                   members_,
                   prober_,
                   {[this](const Observation& seen) {
                        if (const auto* ended = std::get_if<CommandEnded>(&seen)) outcome_ = *ended;
                        lease_was_lost_ |= std::holds_alternative<LeaseLost>(seen);
                    },
                    [](Instant) {},
                    [](const std::string&) {},
                    [](const std::vector<Ordinal>&) {},
                    [this] { return std::optional(assumed_); },
                    [] { return std::optional<ClusterRecord>(); },
                    [](const std::function<void()>& then) { then(); },
                    [](const std::string&) {},
                    [](bool) {},
                    [](const Backup::Question&) {},
                    {}}};
    std::optional<CommandEnded> outcome_;
    bool lease_was_lost_ = false;
    std::uint64_t last_ = 0;
};

TEST_F(OutboxChecks, NoMemberIsRemovedForANumberThatIsDesiredNoMore) {
    desire(one);
    const RemoveMember remove{Ordinal{0}, MemberId{7}, acquire()};
    EXPECT_EQ("the desired replica count has changed", refused(carry(remove)));
    assumed_ = one;
    EXPECT_NE("the desired replica count has changed", refused(carry(remove)));
}

TEST_F(OutboxChecks, NothingIsOrderedToBeRebuiltForANumberThatIsDesiredNoMore) {
    desire(one);
    WriteRecord write;
    write.record.revision = RecordRevision{1};
    write.record.rebuild = Rebuild{Ordinal{0}, {Term{1}, LogIndex{2}}, LogIndex{3}, "token"};
    EXPECT_EQ("the desired replica count has changed", refused(carry(write)));
    EXPECT_EQ(std::nullopt, record());
    assumed_ = one;
    EXPECT_EQ("", refused(carry(write)));
    ASSERT_TRUE(record().has_value());
    EXPECT_EQ("token", record()->rebuild->token);
}

TEST_F(OutboxChecks, WithoutAuthorityNoMemberIsRemoved) {
    desire(three);
    const Fence fence = acquire();
    const RemoveMember stale{Ordinal{0}, MemberId{7}, Fence{fence.value + 1}};
    EXPECT_EQ("this agent no longer holds the membership lease", refused(carry(stale)));
}

TEST_F(OutboxChecks, AFailedRenewalIsRepeatedWhileTheLeaseLasts) {
    EXPECT_FALSE(loses_lease_by_a_failed_renewal(true));
}

TEST_F(OutboxChecks, AFailedRenewalEndsALeaseThatMayHaveExpired) {
    EXPECT_TRUE(loses_lease_by_a_failed_renewal(false));
}

TEST_F(OutboxChecks, WhatWasSleptThroughIsNotCarriedOutAnyMore) {
    desire(three);
    const Fence fence = acquire();
    settings_.policy.command_deadline = Span{};  // the deadline passes before a worker runs it
    EXPECT_EQ("the command's deadline has passed",
              refused(carry(RemoveMember{Ordinal{0}, MemberId{7}, fence})));
}

}  // namespace
}  // namespace quorate::agent
