#include "adapters/migration/state.hpp"

#include "adapters/base/files.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/json/unknown_fields.hpp"
#include "adapters/machine/file_lock.hpp"

namespace quorate {

template <>
struct JsonCodec<RuleId> {
    static nlohmann::json write(RuleId rule) { return static_cast<std::uint16_t>(rule); }
    static void read(const nlohmann::json& json, RuleId& rule) {
        rule = static_cast<RuleId>(decoded<std::uint16_t>(json));
    }
};

template <>
struct JsonFields<migration::MigrationEntry> {
    static void of(auto& field, auto& x) {
        field("at_us", x.at);
        field("outcome", x.record.ended.outcome);
        field("revision", x.record.ended.revision);
        field("took_us", x.record.ended.took.us);
        field("stop_requested", x.record.ended.stop_requested);
        field("unattended", x.record.ended.is_unattended);
        field("target_runs", x.record.ended.target_runs);
        field("detail", x.detail);
        field("rules", x.record.rules);
    }
};

template <>
struct JsonFields<migration::MigrationRun> {
    static void of(auto& field, auto& x) {
        field("request", x.request);
        field("began_in", x.began_in);
        field("aborts", x.aborts);
        field("entries", x.entries);
    }
};

template <>
struct JsonFields<migration::MigrationState> {
    static void of(auto& field, auto& x) {
        field("source", x.source.place);
        field("keys", x.source.keys);
        field("user", x.source.user);
        field("password_file", x.source.password_file);
        field("accepted_losses", x.source.accepted_losses);
        field("token", x.token);
        field("phase", x.phase);
        field("revision", x.revision);
        field("runs", x.runs);
        field("then", x.then);
        field("ended_request", x.result.request);
        field("exit", x.result.exit);
        field("message", x.result.message);
        field("waits_for", x.waits_for);
        field("earlier_operation", x.earlier_operation);
    }
};

template <>
struct JsonFields<migration::MigrationRequest> {
    static void of(auto& field, auto& x) {
        field("id", x.id);
        field("token", x.token);
        field("aborts", x.aborts);
        field("then", x.then);
        field("accepted_losses", x.accepted_losses);
        field("timeout_us", x.timeout.us);
        field("directory", x.directory);
        field("environment", x.environment);
    }
};

template <>
struct JsonFields<migration::MigrationClaim> {
    static void of(auto& field, auto& x) {
        field("server_id", x.server_id);
        field("server", x.server);
        field("directory", x.directory);
        field("source", x.source);
        field("token", x.token);
        field("phase", x.phase);
        field("runs", x.runs);
    }
};

}  // namespace quorate

namespace quorate::migration {
namespace {

constexpr std::uint64_t migration_file_max = 32 << 20;

std::string migration_file_text(const nlohmann::json& fields) {
    return json_line(with_number(fields, formats::migration_state)) + "\n";
}

// A field that cannot be read gets its default. For the field `needed` that would be wrong, such as
// the phase in which nothing has changed.
template <class T>
Result<T> parse_migration_file(const std::string& text, const std::filesystem::path& file,
                               const char* needed) {
    const nlohmann::json json = json_in(text);
    QUORATE_TRY(refuse_newer(formats::migration_state, formats::number_in_json(json), file));
    T value = decoded<T>(json);
    if (json.contains(needed) && json.at(needed) == encoded(value).at(needed)) return value;
    return refused(
        "is damaged; delete it, and if the old store refuses writes, run: quorate migrate abort "
        "SOURCE",
        file);
}

template <class T>
Result<std::optional<T>> read_migration_file(const std::filesystem::path& file,
                                             const char* needed) {
    const auto text = QUORATE_TRY(read_file(file, migration_file_max));
    if (!text) return std::optional<T>();
    return std::optional(QUORATE_TRY(parse_migration_file<T>(*text, file, needed)));
}

Result<machine::FileLock> lock_request(const MigrationFiles& files) {
    return machine::FileLock::wait(files.folder() / "migration-request.lock");
}

}  // namespace

Result<std::optional<MigrationState>> MigrationFiles::read_state() const {
    return read_migration_file<MigrationState>(state(), "phase");
}

Result<void> MigrationFiles::write_state(const MigrationState& now) const {
    const nlohmann::json stored =
        json_in(read_file(state(), migration_file_max).value_or(std::nullopt).value_or(""));
    QUORATE_TRY(refuse_newer(formats::migration_state, formats::number_in_json(stored), state()));
    const auto before = decoded<MigrationState>(stored);
    // The unknown fields of an earlier migration say nothing about this one.
    if (before.token != now.token) return replace_file(state(), migration_file_text(encoded(now)));
    return replace_file(
        state(), migration_file_text(with_unknown_fields(encoded(now), {stored, encoded(before)})));
}

Result<std::optional<MigrationRequest>> MigrationFiles::read_request() const {
    return read_migration_file<MigrationRequest>(request(), "aborts");
}

Result<void> MigrationFiles::submit(const MigrationRequest& asked) const {
    const auto lock = QUORATE_TRY(lock_request(*this));
    return replace_file(request(), migration_file_text(encoded(asked)));
}

Result<void> MigrationFiles::retire(OperationId id) const {
    const auto lock = QUORATE_TRY(lock_request(*this));
    if (const auto now = read_request(); now && (!*now || (*now)->id != id)) return {};
    QUORATE_TRY(remove_tree(request()));
    return sync(folder_);
}

bool MigrationFiles::need_process() const {
    return present(request()) || (present(state()) && !present(unwatched()));
}

Result<std::optional<MigrationClaim>> MigrationFiles::read_claim() const {
    return read_migration_file<MigrationClaim>(claim(), "phase");
}

Result<MigrationClaim> parse_claim(const std::string& text, const std::filesystem::path& file) {
    return parse_migration_file<MigrationClaim>(text, file, "phase");
}

std::string claim_text(const MigrationClaim& claim) { return migration_file_text(encoded(claim)); }

bool may_be_closed(const MigrationState& state) {
    return state.phase == MigrationPhase::closing || state.phase == MigrationPhase::switching ||
           state.phase == MigrationPhase::reverting;
}

bool is_under_way(const MigrationState& state) {
    return state.phase == MigrationPhase::copying || state.phase == MigrationPhase::following ||
           may_be_closed(state);
}

}  // namespace quorate::migration
