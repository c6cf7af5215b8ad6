#include "tools/quorate/verbs/migrate_plan.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <iostream>
#include <limits>
#include <nlohmann/json.hpp>

#include "adapters/backup/endpoints.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/revisions/users.hpp"
#include "adapters/server/setup/generations.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/server/migration.hpp"
#include "tools/quorate/server/source_watch.hpp"
#include "tools/quorate/systemd/service.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

struct PlanArguments {
    std::string dir = default_dir();
    std::string output = "text";
    SourceArguments named;
};

// What a trial copy of the source showed.
struct Trial {
    std::string source;
    migration::Survey survey;
    migration::Names names;
    std::vector<std::string> clients;
    double writes_a_second = 0;
    Span copying;
    Span reading;  // the whole copy
    revisions::Users users = {};
    AuthStep auth = AuthStep::keep;
    std::vector<Loss> losses = {};
};

// Of the new cluster.
struct Capacity {
    std::uint32_t replicas = 1;
    std::optional<std::uint64_t> quota;  // nullopt: no limit
    std::uint64_t disk_needed = 0;       // on the disk that gets the copy
    std::uint64_t disk_free = 0;
    std::string endpoints;
};

// With the losses that come of putting the copy into the new cluster.
Result<Trial> with_users(Trial trial, const fs::path& copy, const machine::Layout& layout) {
    const agent::Seed seed = QUORATE_TRY(migration_seed(layout));
    const AuthFacts facts = QUORATE_TRY(agent::auth_facts_at(seed, copy));
    trial.users = QUORATE_TRY(revisions::read_users(copy));
    trial.auth = auth_step(facts);
    trial.losses = losses_of(facts);
    const auto own = revisions::read_users(seed.volume.root / "etcd/member/snap/db");
    if (own && !own->are_none())
        trial.losses.push_back(
            {LossKind::users, "would replace the users and roles that the new cluster has now"});
    return trial;
}

Result<Trial> try_copy(migration::Source& source, const machine::Layout& layout) {
    const Scratch copy(scratch_path(migration_workplace(layout), "copy"));
    const Instant began = clock::since_boot();
    QUORATE_TRY(source.copy(copy.path()));
    const Instant copied = clock::since_boot();
    const auto survey = QUORATE_TRY(migration::survey(copy.path()));
    const Span reading = clock::since_boot() - copied;
    const auto names = QUORATE_TRY(migration::survey_names(copy.path()));
    const auto news = source.news(seconds(1));
    const double writes = news ? static_cast<double>(news->changes.size()) * 1e6 /
                                     static_cast<double>((clock::since_boot() - began).us)
                               : 0;
    auto clients = source.clients();
    if (!clients) warn("cannot list the clients: " + text_of(clients.error()));
    return with_users({source.name(), survey, names, clients.value_or(std::vector<std::string>()),
                       writes, copied - began, reading},
                      copy.path(), layout);
}

// For the replicas that share a disk. A single one needs room for the copy beside its database.
std::uint64_t disk_needed(std::uint64_t size, std::uint32_t replicas) {
    constexpr std::uint64_t first_log = 64 << 20;
    constexpr std::uint64_t kept_free = 160 << 20;  // by the agents
    return size * std::max(replicas, 2U) + first_log * replicas + kept_free;
}

// Fails with the next step when the source does not fit.
Result<Capacity> check_capacity(const LocalRemote& cluster, const ClusterStatus& status,
                                const Trial& trial) {
    const machine::Layout& layout = cluster.layout();
    const agent::Seed target = QUORATE_TRY(migration_seed(layout));
    const Desired desired = desired_of(status);
    const std::uint64_t size = trial.survey.size;
    const std::uint64_t quota = target.quota.value;
    const Bytes raised{((size >> 19) + 1) << 20};
    if (size > quota)
        return refused(
            "needs " + render_size(size) + " in etcd, and the quota of the new cluster is " +
                render_size(quota) + "; raise it: " +
                command_line(cluster.prompt(), {.kind = ActionKind::set_quota, .quota = raised}),
            trial.source);
    Capacity capacity;
    capacity.replicas = desired.size();
    if (quota != std::numeric_limits<std::uint64_t>::max()) capacity.quota = quota;
    const fs::path seed = target.volume.root;
    std::vector<fs::path> volumes{seed};
    for (const Ordinal replica : desired.ordinals())
        if (layout.is_of_up() && replica != migration_replica(layout))
            volumes.push_back(layout.of_replica(replica).replica(replica));
    for (const fs::path& volume : volumes) {
        const auto sharing = std::ranges::count_if(
            volumes, [&](const fs::path& other) { return on_one_mount(volume, other); });
        const std::uint64_t needed = disk_needed(size, static_cast<std::uint32_t>(sharing));
        QUORATE_TRY(check_room(volume, needed));
        if (volume == seed) capacity.disk_needed = needed;
    }
    std::error_code error;
    capacity.disk_free = fs::space(seed, error).available;
    if (error) return failed("check free disk space", error.value(), seed);
    return capacity;
}

// The last round of changes, whatever the size of the database.
constexpr Span expected_stop = quorate::milliseconds(300);

// The data is written and read once for the copy, and once more for each replica. The comparison
// reads it again.
Span expected_duration(const Trial& trial, const Capacity& capacity) {
    constexpr Span replica_start = seconds(2);
    const Span pass = trial.copying + trial.reading;
    return pass + (pass + replica_start) * capacity.replicas + trial.reading + expected_stop;
}

// Rounded up to a tenth.
std::string render_seconds(Span span) {
    const std::int64_t tenths = (span.us + 99'999) / 100'000;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string render_names(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names)
        text += (text.empty() ? "" : ", ") + name;
    return names.empty() ? "none seen" : text;
}

void print_plan(const Trial& trial, const Capacity& capacity, const std::string& apply) {
    const migration::Survey& survey = trial.survey;
    std::cout << trial.source << ": " << render_keys(survey.content.keys) << " at revision "
              << survey.content.revision.value << ", " << render_size(survey.size) << ", "
              << survey.leases << (survey.leases == 1 ? " lease\n" : " leases\n");
    std::cout << render_table({
        {"writes", std::to_string(std::lround(trial.writes_a_second)) + " per second"},
        {"clients", trial.clients.empty() ? "none known; only SQL databases list theirs"
                                          : render_names(trial.clients)},
        {"API servers", render_names(trial.names.api_servers)},
        {"new address", capacity.endpoints},
        {"quota", capacity.quota ? render_size(*capacity.quota) : "no limit"},
        {"disk", render_size(capacity.disk_needed) + " needed, " + render_size(capacity.disk_free) +
                     " free"},
        {"duration", "about " + render_seconds(expected_duration(trial, capacity))},
        {"writes stop", "for about " + render_seconds(expected_stop) + ", plus the restart of " +
                            (trial.names.api_servers.empty() ? "its clients" : "the API server")},
    });
    if (!trial.users.are_none())
        std::cout << "etcd's users (" << trial.users.users.size() << ") and roles ("
                  << trial.users.roles.size() << ") are migrated; do not change them meanwhile\n";
    if (trial.auth == AuthStep::admit_agents) std::cout << agent::admission_in_words() << "\n";
    for (const Loss& loss : trial.losses)
        std::cout << "will lose " << word_of(loss.kind) << ": " << loss.text << "\n";
    if (survey.short_leases > 0)
        std::cout << "a client uses leases of less than " << agent::to_text(migration::short_lease)
                  << "; stop it first, or the migration may fail and must be repeated\n";
    for (const std::string& key : survey.too_large)
        std::cout << "this key exceeds etcd's request size limit; it can be read, but not changed: "
                  << key << "\n";
    for (const auto& keys : trial.names.alike)
        std::cout << "MySQL treats these keys as one, but etcd will keep them separate: "
                  << render_names(keys) << "\n";
    std::cout
        << "Every revision is kept. The old store keeps its data, and refuses writes afterwards.\n"
        << (trial.source.starts_with("etcd at ")
                ? "It does so with etcd's alarm CORRUPT: a client that still writes there gets "
                  "\"corrupt cluster\".\n"
                : "")
        << "To migrate: " << apply << std::endl;
}

Json plan_as_json(const Trial& trial, const Capacity& capacity, const std::string& token) {
    Json losses = Json::array();
    for (const Loss& loss : trial.losses)
        losses.push_back({{"kind", word_of(loss.kind)}, {"text", loss.text}});
    return {{"source", trial.source},
            {"keys", trial.survey.content.keys},
            {"revision", trial.survey.content.revision.value},
            {"bytes", trial.survey.size},
            {"leases", trial.survey.leases},
            {"short_leases", trial.survey.short_leases},
            {"users", trial.users.users.size()},
            {"roles", trial.users.roles.size()},
            {"authentication", trial.users.enabled},
            {"adds_agents_user", trial.auth == AuthStep::admit_agents},
            {"losses", losses},
            {"too_large", trial.survey.too_large},
            {"colliding", trial.names.alike},
            {"clients", trial.clients},
            {"api_servers", trial.names.api_servers},
            {"endpoints", capacity.endpoints},
            {"writes_a_second", trial.writes_a_second},
            {"quota_bytes", capacity.quota ? Json(*capacity.quota) : Json()},
            {"disk_needed_bytes", capacity.disk_needed},
            {"disk_free_bytes", capacity.disk_free},
            {"copy_us", trial.copying.us},
            {"expected_stop_us", expected_stop.us},
            {"expected_duration_us", expected_duration(trial, capacity).us},
            {"plan_id", token}};
}

std::string token_of(const migration::MigrationSource& source, const ClusterStatus& status) {
    Sha256 hash;
    for (const std::string& part : {source.place, status.lineage.value_or(Lineage{}).value,
                                    std::to_string(status.epoch.value_or(Epoch{}).value)})
        hash.add(part + "\n");
    return hex_of(hash.finish()).substr(0, 12);
}

// Both stores often run on one machine, and differ only in a port.
Result<std::unique_ptr<migration::Source>> open_other_store(const migration::MigrationSource& named,
                                                            const std::filesystem::path& scratch,
                                                            const machine::Layout& layout,
                                                            const ServingMember& own) {
    auto source = QUORATE_TRY(open_source(named, scratch, kept_etcd(layout)));
    if (QUORATE_TRY(source->is_cluster(own.origin.etcd_cluster)))
        return refused("is the new cluster itself; give the address of the old store", named.place);
    return source;
}

// For a store with the keys of k3s, which may also be an external one. k3s calls its own member
// NODE-1a2b3c4d, and keeps that in the file `name` [k3s pkg/etcd/etcd.go setName].
Result<bool> is_embedded_in_k3s(const migration::MigrationSource& source, const fs::path& scratch) {
    if (source.place.starts_with('/'))
        return std::ranges::any_of(
            std::array{".", "etcd", "db/etcd", "server/db/etcd"}, [&](auto below) {
                const fs::path etcd = fs::path(source.place) / below;
                return present(etcd / "name") && present(etcd / "member/wal");
            });
    if (!source.place.starts_with("http")) return false;
    const std::string name =
        QUORATE_TRY(backup::member_at(source.place,
                                      {source.keys, source.user, source.password_file}, scratch))
            .origin.member;
    const std::size_t hyphen = name.find_last_not_of("0123456789abcdef");
    return hyphen != name.npos && name[hyphen] == '-' && name.size() - hyphen == 9;
}

// This command runs outside the sandbox of the service, and the migration inside.
Result<void> check_service_reaches(const machine::Layout& layout,
                                   const migration::MigrationSource& source) {
    if (!is_installed(layout)) return {};
    const auto real = [](const fs::path& path) {
        std::error_code error;
        const fs::path found = fs::weakly_canonical(path, error);
        return error ? path : found;
    };
    const migration::SourceFiles files = files_of(source);
    for (const fs::path& path : files.credentials)
        QUORATE_TRY(check_service_can_use(real(path)));
    return files.store.empty() ? Result<void>()
                               : check_service_can_write(layout, real(files.store));
}

Result<void> prepare_pod(const Remote& cluster, const migration::MigrationFiles& files) {
    const std::vector<Replica> own = cluster.replicas();
    if (own.empty() || own.front().ordinal != Ordinal{0})
        return bad_input("only pod 0 migrates; use kubectl quorate migrate");
    return make_directory(files.folder());
}

Result<migration::SourceSecrets> secrets_on_input() {
    std::string text(small_file_max, '\0');
    std::cin.getline(text.data(), static_cast<std::streamsize>(text.size()));
    return migration::parse_secrets(text.c_str());
}

Result<void> plan_migration(const PlanArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (!is_pod(layout) && arguments.named.source.place.empty())
        return bad_input(std::string("SOURCE: is missing; specify ") +
                         migration::migration_source_help);
    QUORATE_TRY(must_own(layout));
    QUORATE_TRY(must_run(layout));
    const migration::MigrationFiles files = migration_files(layout);
    const auto cluster = local_remote(layout);
    if (is_pod(layout)) QUORATE_TRY(prepare_pod(*cluster, files));
    const auto alone = machine::FileLock::attempt(files.lock());
    if (!alone || present(files.request()))
        return failure_of(FailureCause::refusal, "a migration into this cluster is running; see " +
                                                     migrate_command(layout, "status"));
    if (const auto other = others_migration(layout);
        other && other->claim.phase != MigrationPhase::done)
        return kept_elsewhere(layout, *other, "status");
    const ClusterStatus status = QUORATE_TRY(cluster->status());
    const auto member =
        QUORATE_TRY(with_cause(FailureCause::refusal, cluster->member(MemberChoice::any)));
    QUORATE_TRY(with_cause(FailureCause::refusal, must_be_empty(layout, member)));

    migration::MigrationState state;
    const Scratch secrets(scratch_path(migration_workplace(layout), "secrets"));
    const GivenSource given =
        QUORATE_TRY(as_input(given_source(arguments.named, layout, secrets.path())));
    state.source = with_absolute_paths(given.source);
    state.token = token_of(state.source, status);
    QUORATE_TRY(as_input(check_service_reaches(layout, state.source)));
    QUORATE_TRY(as_input(check_password_is_readable(state.source)));
    const Scratch scratch(scratch_path(migration_workplace(layout), "migration"));
    auto source =
        QUORATE_TRY(as_input(open_other_store(state.source, scratch.path(), layout, member)));
    QUORATE_TRY(with_cause_by_kind(FailureCause::refusal, FailureCause::input,
                                   must_take_writes(*source, state.source)));
    const auto losses = QUORATE_TRY(agreed_losses(*source, state.source.accepted_losses));
    auto trial = QUORATE_TRY(try_copy(*source, layout));
    QUORATE_TRY(check_consent(trial.losses, state.source.accepted_losses, trial.source));
    trial.losses.insert(trial.losses.end(), losses.begin(), losses.end());
    if (!state.source.place.starts_with("mysql://")) trial.names.alike.clear();
    if (trial.names.is_of_k3s && QUORATE_TRY(is_embedded_in_k3s(state.source, scratch.path())))
        return failure_of(
            FailureCause::refusal,
            trial.source +
                ": has the keys and the name of an etcd inside k3s or RKE2, whose servers would "
                "open it again at their next start; replace it as in docs/servers/k3s.md");
    if (trial.names.has_reserved)
        return failure_of(FailureCause::refusal,
                          trial.source + ": has the key " + migration::unused_revision_key +
                              ", which is reserved for migrations; rename or delete that key");
    auto capacity =
        QUORATE_TRY(with_cause(FailureCause::refusal, check_capacity(*cluster, status, trial)));
    capacity.endpoints = endpoints_of(status);

    // An earlier attempt has left the cluster empty.
    if (present(files.claim())) QUORATE_TRY(share_result(layout, state));
    // Only now: a plan that fails must leave those of an earlier one, whose source may be closed.
    if (given.secrets) QUORATE_TRY(keep_secrets(*given.secrets, files.credentials(), state.source));
    QUORATE_TRY(end_watch(layout, state));
    QUORATE_TRY(files.write_state(state));
    if (arguments.output == "json")
        std::cout << json_lines(plan_as_json(trial, capacity, state.token)) << std::endl;
    else
        print_plan(trial, capacity, migrate_command(layout, "apply", " --approve " + state.token));
    return {};
}

}  // namespace

std::string endpoints_of(const ClusterStatus& status) {
    std::string list;
    for (const MemberReport& member : status.members)
        if (!member.client_url.empty() && desired_of(status).includes(member.ordinal))
            list += (list.empty() ? "" : ",") + member.client_url;
    return list;
}

Result<GivenSource> given_source(const SourceArguments& arguments, const machine::Layout& layout,
                                 const fs::path& folder) {
    migration::MigrationSource source = arguments.source;
    if (!is_pod(layout) && arguments.reads_secrets)
        return refused("is for pods; use --password-file and --cert-dir", "--secrets-on-stdin");
    const auto add_schemes = [&](bool has_certificates) {
        if (!present(source.place))
            source.place = backup::with_schemes(source.place, has_certificates);
    };
    if (!is_pod(layout)) {
        add_schemes(!source.keys.empty());
        return GivenSource{source, std::nullopt};
    }
    auto secrets = QUORATE_TRY(arguments.reads_secrets ? secrets_on_input() : secrets_of(source));
    if (source.place.empty())
        QUORATE_TRY(take_store_of_values("/etc/quorate/external-stores.json", source, secrets));
    add_schemes(!secrets.ca.empty() || !secrets.certificate.empty());
    QUORATE_TRY(keep_secrets(secrets, folder, source));
    return GivenSource{source, secrets};
}

void add_source(const Verb& verb, SourceArguments& arguments) {
    migration::MigrationSource& source = arguments.source;
    verb.add_option(
        "--cert-dir", source.keys,
        "a directory with the source's ca.crt, and client.crt and client.key if it asks "
        "for them; for an etcd, ca.key can replace these two");
    verb.add_option("--user", source.user, "for an etcd source: a user with the role root");
    verb.add_option("--password-file", source.password_file,
                    "file with the password of that user, or of the database; default for a "
                    "database: PGPASSWORD or MYSQL_PWD");
    verb.add_flag("--secrets-on-stdin", arguments.reads_secrets,
                  "in a pod: reads the password and the certificates that kubectl quorate sends");
    verb.add_option("source", source.place, migration::migration_source_help);
}

void add_migrate_plan(const Verb& migrate) {
    auto arguments = std::make_shared<PlanArguments>();
    const Verb verb = migrate.add_verb(
        "plan", "shows what would be migrated, whether it fits, and how long it would take");
    verb.add_option("--dir", arguments->dir, "directory of the new cluster").show_default();
    add_source(verb, arguments->named);
    add_accept_loss(verb, arguments->named.source.accepted_losses);
    add_output(verb, arguments->output);
    verb.runs([arguments] { return plan_migration(*arguments); });
}

}  // namespace quorate::cli
