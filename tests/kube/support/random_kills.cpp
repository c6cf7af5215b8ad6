#include "tests/kube/support/random_kills.hpp"

#include <gtest/gtest.h>

#include <cmath>
#include <condition_variable>
#include <csignal>
#include <iostream>
#include <mutex>
#include <thread>

namespace quorate::kube_e2e {
namespace {

using namespace std::chrono_literals;
using SteadyClock = std::chrono::steady_clock;

constexpr int kills_wanted = 20;
constexpr std::chrono::duration<double> first_guess = 10s;  // of the length of a round

// False: `stop` was requested before the time had passed.
bool pause_unless(const std::stop_token& stop, std::chrono::duration<double> time) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

// A conflict with another writer is left to the next turn.
void keep_three_replicas(const std::stop_token& stop, const std::string& space) {
    const kube::Resource resource{"apps/v1", "statefulsets", space, "q"};
    while (pause_unless(stop, 500ms)) {
        Json statefulset = object(resource);
        if (statefulset.is_null()) continue;
        statefulset["spec"]["replicas"] = 3;
        static_cast<void>(api().replace(resource, statefulset, seconds(5)));
    }
}

}  // namespace

bool RandomKills::needs_round() const {
    return agents_killed_ < kills_wanted && !testing::Test::HasFailure();
}

OperationId RandomKills::last_operation() const {
    const auto operation = cluster_.has_record() ? cluster_.record().operation : std::nullopt;
    return operation ? operation->id : OperationId{};
}

// Early moments are more likely, because most steps are there; later, learners catch up.
RandomKills::Seconds RandomKills::random_moment() {
    return shortest_round_.value_or(first_guess) * std::pow(random_part(), 1.5);
}

void RandomKills::disturb(const std::function<bool()>& has_ended, Process command) {
    // Replica 0 is the seed of a restore and runs a migration, so it dies in every other round.
    const int victim = agents_killed_ % 2 == 0 ? 0 : 1 + agents_killed_ / 2 % 2;
    const int killed_before = agents_killed_;
    const auto began = SteadyClock::now();
    const auto kill_agent = [&, moment = random_moment()](const std::stop_token& stop) {
        for (Seconds pause = moment; pause_unless(stop, pause); pause = 100ms) {
            const pid_t agent = cluster_.agent(victim);
            if (agent == 0 || ::kill(agent, SIGKILL) != 0) continue;
            std::cout << "kill " << ++agents_killed_ << ": agent " << victim << " after "
                      << Seconds(SteadyClock::now() - began).count() << " s" << std::endl;
            return;
        }
    };
    const auto kill_command = [&, moment = random_moment()](const std::stop_token& stop) {
        pause_unless(stop, moment);
        command.kill();
    };
    {
        const std::jthread self_heal(keep_three_replicas, cluster_.space());
        const std::jthread agent_killer(kill_agent);
        const std::jthread command_killer(kill_command);
        cluster_.await("the end of the operation", has_ended);
        cluster_.await_steady(3);
    }
    const Seconds took = SteadyClock::now() - began;
    std::cout << "the round took " << took.count() << " s" << std::endl;
    // A round that ended before its kill may have been seen only in part.
    shortest_round_ = agents_killed_ > killed_before
                          ? std::min(took, shortest_round_.value_or(took))
                          : shortest_round_.value_or(first_guess) * 0.8;
    cluster_.await_steady(3);  // the agent may have died in the last moment
}

void RandomKills::disturb_operation_after(OperationId former, Process command) {
    const auto began = SteadyClock::now();
    ASSERT_TRUE(eventually([&] { return last_operation() != former; }, 100ms))
        << "no operation has begun: " << text_of(dir_ / "command.log");
    time_to_request_ = SteadyClock::now() - began;
    disturb([&] { return has_ended(*cluster_.record().operation); }, std::move(command));
    const Operation operation = *cluster_.record().operation;
    EXPECT_EQ(operation.stage, OperationStage::done) << operation.failure;
}

void RandomKills::disturb_command(const Words& words) {
    const OperationId former = last_operation();
    const auto start = [&] { return Process(cluster_.plugin(words), dir_ / "command.log"); };
    Process command = start();
    const auto moment = SteadyClock::now() + time_to_request_ * random_part();
    const auto is_requested = [&] { return last_operation() != former; };
    eventually([&] { return SteadyClock::now() >= moment || is_requested(); }, 100ms);
    if (!is_requested()) {
        command.kill();
        command = start();
    }
    disturb_operation_after(former, std::move(command));
}

}  // namespace quorate::kube_e2e
