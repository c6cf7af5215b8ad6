#include "core/lifecycles/backup.hpp"

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/intent.hpp"

namespace quorate {
namespace {

bool own_member_leads(const State& state) {
    const Facts& facts = state.facts;
    return facts.settings.backs_up && wants_etcd(state) && leader_of(facts) == facts.settings.self;
}
bool another_member_leads(const State& state) {
    const auto leader = leader_of(state.facts);
    return leader && leader != state.facts.settings.self;
}
bool etcd_is_unwanted(const State& state) { return !wants_etcd(state); }

void run(const State&, Turn<BackupState>& turn) { turn.commands.emplace_back(RunBackup{true}); }
void stop(const State&, Turn<BackupState>& turn) { turn.commands.emplace_back(RunBackup{false}); }

using namespace lifecycle;
using enum BackupPhase;
using enum RuleId;

// clang-format off
constexpr Rule<BackupState> rules[] = {
    // id  while    when                  do    then     because
    {Q01,  off,     own_member_leads,     run,  running, "the local member is the leader; this agent runs the backup whenever one is enabled"},
    {Q02,  running, another_member_leads, stop, off,     "another member is the leader; its agent runs the backup whenever one is enabled"},
    {Q03,  running, etcd_is_unwanted,     stop, off,     "etcd is about to stop; stops the backup if one runs"}
};
// clang-format on

}  // namespace

std::optional<Turn<BackupState>> turn_backup(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.backup);
}

std::span<const RuleText> backup_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
