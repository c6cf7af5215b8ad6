#include "tools/quorate/migration/claim.hpp"

#include <algorithm>

#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/migration/client_switch.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/shared_files.hpp"

namespace quorate::cli {
namespace {

using migration::MigrationClaim;
using ClaimOrNone = std::optional<MigrationClaim>;

// By compare-and-swap, so `change` gets the newest claim.
Result<void> change_claim(const machine::Layout& layout,
                          const std::function<Result<ClaimOrNone>(const ClaimOrNone&)>& change) {
    const auto edit = [&](machine::SharedConfig& config, const auto&) -> Result<void> {
        config.migration = QUORATE_TRY(change(config.migration));
        return {};
    };
    return servers::change_shared_config(servers::through_server(layout), edit);
}

Result<MigrationClaim> own_claim(const machine::Layout& layout,
                                 const migration::MigrationState& state, MigrationPhase phase) {
    const servers::LocalServer local = QUORATE_TRY(servers::read_local_server(layout));
    const std::string& place = state.source.place;
    // The parameters of a database's address may hold the password of a key.
    return MigrationClaim{.server_id = local.self.id.value,
                          .server = local.options.name,
                          .directory = layout.root(),
                          .source = place.substr(0, place.find('?')),
                          .token = state.token,
                          .phase = phase};
}

}  // namespace

std::optional<OthersMigration> others_migration(const machine::Layout& layout) {
    using enum OthersMigration::Keeper;
    const migration::MigrationFiles files(layout.cluster());
    const ClaimOrNone claim = files.read_claim().value_or(std::nullopt);
    if (!claim) return std::nullopt;
    const auto local = servers::read_local_server(layout);
    const bool is_own = local && local->self.id.value == claim->server_id;
    // The caller reports a file that cannot be read.
    if (const auto state = files.read_state();
        is_own && (!state || (*state && (*state)->token == claim->token)))
        return std::nullopt;
    const auto view = servers::ask_view(layout);
    if (!view || !view->state) return OthersMigration{*claim, is_own ? is_lost : answers};
    const bool is_current = view->is_confirmed && view->missing.empty();
    const auto keeper = server_with_id(*view->state, consensus::ServerId{claim->server_id});
    if (is_own || !keeper) return OthersMigration{*claim, is_lost, is_current};
    if (std::ranges::count(view->answering, keeper->replica) > 0)
        return OthersMigration{*claim, answers, is_current};
    // A server that is being removed stays listed while it has the only copy.
    return OthersMigration{
        *claim, view->state->desired.includes(keeper->replica) ? is_silent : is_lost, is_current};
}

Result<void> share_phase(const machine::Layout& layout, const migration::MigrationState& state,
                         MigrationPhase phase, Claiming claiming) {
    if (is_pod(layout)) return {};
    MigrationClaim own = QUORATE_TRY(own_claim(layout, state, phase));
    own.runs = true;
    return change_claim(layout, [&](const ClaimOrNone& now) -> Result<ClaimOrNone> {
        if (!now && claiming == Claiming::holds)
            return refused("another server has cancelled this migration", "");
        const bool is_free =
            !now || (claiming == Claiming::begins && now->phase == MigrationPhase::done);
        if (is_free || now->server_id == own.server_id) return own;
        return refused("there is a migration on server " + now->server +
                           "; see quorate migrate status" + in_dir(layout),
                       "");
    });
}

Result<void> share_result(const machine::Layout& layout, const migration::MigrationState& state) {
    if (is_pod(layout)) return {};
    const bool awaits_switch = state.phase == MigrationPhase::done &&
                               migration::ClientSwitch(layout.cluster()).is_unfinished();
    const MigrationClaim own = QUORATE_TRY(
        own_claim(layout, state, awaits_switch ? MigrationPhase::switching : state.phase));
    const bool has_left_nothing =
        state.phase == MigrationPhase::planned || state.phase == MigrationPhase::aborted;
    return change_claim(layout, [&](const ClaimOrNone& now) -> Result<ClaimOrNone> {
        if (!now || now->server_id != own.server_id) return now;
        return has_left_nothing ? ClaimOrNone() : own;
    });
}

Result<void> replace_claim(const machine::Layout& layout, const MigrationClaim& seen,
                           const ClaimOrNone& next) {
    return change_claim(layout, [&](const ClaimOrNone& now) -> Result<ClaimOrNone> {
        if (now == seen) return next;
        return refused(
            "the migration has just changed; see quorate migrate status" + in_dir(layout), "");
    });
}

// The claim is written first. If no state follows it, the migration again has a lost keeper.
Result<void> take_over_migration(const machine::Layout& layout, const MigrationClaim& seen,
                                 MigrationPhase from) {
    const migration::MigrationFiles files(layout.cluster());
    const auto alone = QUORATE_TRY(machine::FileLock::attempt(files.lock()));
    migration::MigrationState state;
    state.source.place = seen.source;
    state.phase = from;
    const MigrationClaim own = QUORATE_TRY(own_claim(layout, state, seen.phase));
    QUORATE_TRY(replace_claim(layout, seen, own));
    return files.write_state(state);
}

}  // namespace quorate::cli
