#include "adapters/server/setup/backup_setup.hpp"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <sstream>
#include <utility>

#include "adapters/backup/default_retention.hpp"
#include "adapters/backup/drill.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/backup/schedule.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/backup/stored_retention.hpp"
#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/stored_spelling.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/object_store/check.hpp"
#include "adapters/object_store/program_filter.hpp"
#include "adapters/pki/identity.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/seed/restore_source.hpp"
#include "adapters/server/setup/shared_config.hpp"

namespace quorate::machine {
namespace {

using agent::BackupSettings;
using agent::BackupSlot;
using agent::is_store_variable;
using agent::Variables;

bool variable_is_path(std::string_view name) {
    return name.ends_with("_FILE") || name.ends_with("_DIR") || name.ends_with("_CONFIG") ||
           name == "AWS_CA_BUNDLE" || name == "AZURE_CLIENT_CERTIFICATE_PATH" ||
           name == "GOOGLE_APPLICATION_CREDENTIALS";
}

// Any option of rclone or of a cloud may be a password, and so may a part of a proxy's URL.
bool variable_is_secret(std::string_view name, const std::string& value) {
    if (variable_is_path(name)) return false;
    return name.starts_with("RCLONE_") || agent::is_cloud_variable(name) ||
           name.ends_with("_TOKEN") || name.find("_KEY") != std::string_view::npos ||
           value.find('@') != std::string::npos;
}

// These say which identity is used. They are replaced together, so that two never mix.
bool variable_is_identity(std::string_view name) {
    return agent::is_part_of_key(name) || name == "AWS_PROFILE" || name == "AWS_ROLE_ARN" ||
           name == "AWS_SHARED_CREDENTIALS_FILE" || name == "AWS_WEB_IDENTITY_TOKEN_FILE" ||
           name.starts_with("AWS_CONTAINER_") || name == "QUORATE_STORE_SECRETS_DIR";
}

bool has_identity(const Variables& variables) {
    return std::ranges::any_of(variables, [](const auto& one) {
        return variable_is_identity(one.first) && !one.second.empty();
    });
}

Variables own_store_variables() {
    Variables own;
    for (const std::string& assignment : whole_environment()) {
        const std::string name = assignment.substr(0, assignment.find('='));
        if (!is_store_variable(name) || name == assignment) continue;
        const std::string value = assignment.substr(name.size() + 1);
        std::error_code ignored;  // only an empty path has none
        own[name] =
            variable_is_path(name) ? std::filesystem::absolute(value, ignored).string() : value;
    }
    return own;
}

// What this process has wins over what is remembered; a variable that is empty is forgotten.
void remember_own_variables(BackupPlan& plan, bool is_other_store) {
    const std::string& place = plan.settings.store;
    if (!store::is_url(place) || place.starts_with("file://")) return;
    const Variables own = own_store_variables();
    Variables all = all_variables_of(plan);
    if (has_identity(own))
        std::erase_if(all, [&](const auto& one) {
            return is_other_store || variable_is_identity(one.first);
        });
    for (const auto& [name, value] : own)
        all[name] = value;
    // All servers get a copy, so secrets that this store cannot need are left out.
    if (!place.starts_with("rclone:"))
        std::erase_if(all, [](const auto& one) { return agent::is_cloud_variable(one.first); });
    // ~/.aws, ~/.docker and ~/.config/rclone are found by it, and a service may have none.
    if (const char* home = std::getenv("HOME")) {
        if (is_other_store) all.erase("HOME");
        all.try_emplace("HOME", home);
    }
    plan.settings.environment.clear();
    plan.credentials.clear();
    for (const auto& [name, value] : all)
        if (!value.empty())
            (variable_is_secret(name, value) ? plan.credentials : plan.settings.environment)[name] =
                value;
}

std::string absolute_store(const std::string& place) {
    std::error_code ignored;  // open_store() reports a path that cannot be used
    return store::is_url(place) ? place : std::filesystem::absolute(place, ignored).string();
}

void apply_backup_change(const BackupChange& change, bool is_adopted, BackupSettings& settings) {
    const auto take = [](const std::string& given, std::string& setting) {
        if (!given.empty()) setting = given == "none" ? "" : given;
    };
    if (!change.store.empty()) {
        const std::string place = absolute_store(change.store);
        // The consent to plain objects was given for one store.
        if (place != settings.store && !settings.store.empty() && !is_encrypted(settings))
            settings.encrypt_to.clear();
        settings.store = place;
    }
    settings.enabled = change.enabled.value_or(settings.enabled);
    settings.continuous = change.continuous.value_or(settings.continuous);
    take(in_stored_spelling(change.schedule), settings.schedule);
    take(backup::stored_retention(change.keep), settings.keep);
    take(in_stored_spelling(change.drill), settings.drill);
    const bool has_new_keys =
        !change.encrypt_to.empty() && change.encrypt_to != settings.encrypt_to;
    if (has_new_keys) settings.encrypt_to = change.encrypt_to;
    if (change.with_identity) settings.without_identity = !*change.with_identity;
    // A running server adds the identity to an older backup. A start must need no change for that.
    if (has_new_keys || !change.tolerates_outage)
        settings.with_identity =
            change.with_identity.value_or(holds_identity_by_default(settings, is_adopted));
    if (!change.enabled) return;  // neither on nor off was asked for
    settings.former_store.clear();
    settings.former_keys.clear();
}

Result<void> check_backup_values(const BackupSettings& settings) {
    // The settings are saved as JSON, and would name another directory.
    if (!is_utf8(settings.store))
        return refused("is not UTF-8; rename it, or give a link to it", settings.store);
    if (!settings.schedule.empty())
        if (auto schedule = backup::parse_schedule(settings.schedule); !schedule)
            return refused(text_of(schedule.error()), "backup_schedule");
    if (auto drills = backup::drills_of(settings.drill); !drills)
        return refused(drills.error().what, "backup_drill");
    if (auto keep = backup::retention_of(settings.keep); !keep)
        return refused(keep.error().what, "backup_keep");
    if (settings.with_identity && !is_encrypted(settings))
        return refused(
            "would put the CA's private key into a backup that is not encrypted; add --encrypt-to "
            "KEY, or leave this option out",
            "--with-identity");
    if (settings.encrypt_to.size() > 1 && std::ranges::count(settings.encrypt_to, "none") > 0)
        return refused("none cannot be combined with keys; give one or the other",
                       "backup_encrypt_to");
    return {};
}

// Only age knows whether a key is valid: one mistyped letter breaks its checksum.
Result<void> check_backup_keys(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
        // It may be the private key, which must not appear in a message or an argument.
        if (!key.starts_with("age1") && !key.starts_with("ssh-"))
            return refused(
                "is not a public key, which begins with age1 or ssh-; age-keygen -y FILE prints it",
                "backup_encrypt_to");
        auto age = QUORATE_TRY(
            store::ProgramFilter::start({"age", "--encrypt", "--recipient", key},
                                        [](std::string_view) { return Result<void>(); }));
        if (!age->finish())
            return refused("age does not accept \"" + key +
                               "\"; copy it again from the output of age-keygen -y FILE",
                           "backup_encrypt_to");
    }
    return {};
}

Result<void> check_backup_store(const BackupPlan& plan) {
    const ScopedVariables variables = with_variables_of(plan);
    const auto opened = QUORATE_TRY(store::open_store(plan.settings.store));
    if (plan.settings.encrypt_to.empty()) {
        // A key that may only write cannot list; the backup then cannot know either.
        const auto listed = backup::list_snapshots(*opened);
        if (listed && std::ranges::any_of(listed->snapshots, &backup::Manifest::encrypted))
            return refused(
                "holds encrypted snapshots, and this backup would be plain; give a public key, or "
                "none: quorate backup enable takes --encrypt-to KEY, and quorate up takes --set "
                "backup_encrypt_to=KEY. To restore them into a new cluster, also give --from STORE "
                "--identity PRIVATE-KEY-FILE",
                plan.settings.store);
        if (!listed && listed.error().kind == FailureKind::unavailable)
            return std::unexpected(listed.error());
    }
    return store::check_store(*opened, store::StoreUse::continuous_backup);
}

// As after `backup create` from cron. A store that cannot be listed may have such snapshots.
bool has_own_snapshots(const Layout& layout, const BackupPlan& plan) {
    const auto key = pki::public_signing_key(layout.pki() / pki::signing_key_file);
    if (!key) return false;  // the cluster is yet to be founded
    const ScopedVariables variables = with_variables_of(plan);
    const auto opened = store::open_store(plan.settings.store);
    const auto listed = opened ? backup::list_snapshots(**opened) : std::unexpected(opened.error());
    return !listed || std::ranges::count(listed->snapshots, *key, &backup::Manifest::signer) > 0;
}

// Empty: age-keygen cannot derive them, as from an SSH key.
std::vector<std::string> public_keys_of(const std::string& private_key) {
    std::string printed;
    const auto age = store::ProgramFilter::start({"age-keygen", "-y"}, [&](std::string_view bytes) {
        printed += bytes;
        return Result<void>();
    });
    const auto text = read_file(private_key).value_or(std::nullopt);
    if (!age || !text || !(*age)->write(*text) || !(*age)->finish()) return {};
    std::istringstream lines(printed);
    return {std::istream_iterator<std::string>(lines), {}};
}

// nullopt: the file is damaged, and the change names no store to begin again with.
Result<std::optional<BackupPlan>> remembered_backup(const Layout& layout,
                                                    const BackupChange& change, const Warn& warn) {
    const auto read = agent::read_backup_settings(backup_settings_file(layout, change.slot));
    const auto credentials =
        QUORATE_TRY(agent::read_credentials(backup_credentials_directory(layout, change.slot)));
    BackupPlan plan{.credentials = credentials};
    if (read && *read) {
        plan.settings = **read;
        return std::optional(plan);
    }
    if (!read) warn(text_of(read.error()) + "; the earlier settings of the backup are lost");
    if (!read && change.store.empty() && change.enabled != false)
        return std::optional<BackupPlan>();
    plan.is_changed = !read;
    if (read && !plan.settings.enabled && !change.enabled && present(layout.spool()))
        warn("the backup is off: " + layout.spool().string() + " shows that there was one, but " +
             backup_settings_file(layout).string() +
             " is missing; turn it on again: quorate backup enable STORE" + in_dir(layout));
    return std::optional(plan);
}

std::filesystem::path folder_of_backup(const Layout& layout, BackupSlot slot) {
    return slot == BackupSlot::first ? layout.root() / "backup"
                                     : layout.root() / "backup" / "second";
}

// Settings that cannot be read are a problem of that backup, and of no other.
BackupSettings readable_settings(const Layout& layout, BackupSlot slot) {
    return agent::read_backup_settings(backup_settings_file(layout, slot))
        .value_or(std::nullopt)
        .value_or(BackupSettings());
}

// A second store is not less protected than the first, unless a person says so.
void protect_like_first(const BackupSettings& first, const BackupSettings& second,
                        BackupChange& change) {
    const bool is_new_store = !change.store.empty() && absolute_store(change.store) != second.store;
    if (!is_new_store || is_encrypted(second)) return;
    if (change.encrypt_to.empty() && is_encrypted(first)) change.encrypt_to = first.encrypt_to;
    if (!change.with_identity && first.without_identity) change.with_identity = false;
}

Result<void> check_beside_other_backup(const Layout& layout, const BackupPlan& plan) {
    const std::string& store = plan.settings.store;
    if (plan.slot == BackupSlot::second && plan.begins && plan.store_beside.empty())
        return refused("the cluster has no first backup; leave this option out", "--second");
    if (!agent::is_same_store(plan.store_beside, store)) return {};
    return refused(plan.slot == BackupSlot::second
                       ? "is the store of the first backup; name another one"
                       : "is the store of the second backup; name another one, or first run: " +
                             backup_command("disable", BackupSlot::second) + in_dir(layout),
                   store);
}

}  // namespace

std::filesystem::path backup_settings_file(const Layout& layout, BackupSlot slot) {
    return folder_of_backup(layout, slot) / "settings.json";
}

std::filesystem::path backup_credentials_directory(const Layout& layout, BackupSlot slot) {
    return folder_of_backup(layout, slot) / "credentials";
}

std::string backup_command(const std::string& verb, BackupSlot slot) {
    return "quorate backup " + verb + (slot == BackupSlot::second ? " --second" : "");
}

std::optional<RememberedBackup> backup_with_store(const Layout& layout, const std::string& place) {
    std::optional<RememberedBackup> found;
    for (const BackupSlot slot : {BackupSlot::first, BackupSlot::second})
        if (BackupSettings settings = readable_settings(layout, slot);
            !place.empty() && settings.store == place && (!found || settings.enabled))
            found = RememberedBackup{slot, std::move(settings)};
    return found;
}

BackupChange backup_change_of(const agent::Choices& choices) {
    BackupChange change{.schedule = choices.backup_schedule,
                        .keep = choices.backup_keep,
                        .drill = choices.backup_drill};
    if (!choices.backup_store.empty()) change.enabled = choices.backup_store != "none";
    if (change.enabled == true) change.store = choices.backup_store;
    std::istringstream keys(choices.backup_encrypt_to);
    change.encrypt_to.assign(std::istream_iterator<std::string>(keys), {});
    return change;
}

Result<BackupPlan> plan_backup(const Layout& layout, const BackupChange& asked, const Warn& warn) {
    BackupChange change = asked;
    const auto remembered = QUORATE_TRY(remembered_backup(layout, change, warn));
    if (!remembered && change.tolerates_outage) return BackupPlan();
    const BackupPlan before = remembered.value_or(BackupPlan());
    BackupPlan plan = before;
    BackupSettings& settings = plan.settings;
    const bool is_adopted = present(layout.adopted_members());
    const bool is_second = change.slot == BackupSlot::second;
    const BackupSettings beside =
        readable_settings(layout, is_second ? BackupSlot::first : BackupSlot::second);
    plan.slot = change.slot;
    if (beside.enabled) plan.store_beside = beside.store;
    if (is_second) protect_like_first(beside, before.settings, change);
    apply_backup_change(change, is_adopted, settings);
    if (before.settings.store.empty() && !settings.store.empty() && settings.keep.empty() &&
        change.keep.empty())
        settings.keep = backup::default_retention;
    QUORATE_TRY(check_backup_values(settings));
    if (settings.with_identity && is_adopted)
        return refused(
            "the clients of an adopted cluster trust its owner's CA, which Quorate does not have; "
            "keep a copy of that yourself",
            "--with-identity");
    const bool has_new_keys = settings.encrypt_to != before.settings.encrypt_to;
    if (is_encrypted(settings) && has_new_keys) QUORATE_TRY(check_backup_keys(settings.encrypt_to));
    if (settings.enabled) {
        if (settings.store.empty())
            return refused("needs a store, such as s3://bucket/prefix or file:///path", "backup");
        const bool is_other_store = settings.store != before.settings.store;
        plan.is_other_store = is_other_store;
        plan.begins = is_other_store || !before.settings.enabled;
        QUORATE_TRY(check_beside_other_backup(layout, plan));
        if (plan.begins && agent::leaves_in_plain_text(settings.store, settings.encrypt_to))
            return refused(agent::would_be_plain + change.how_to_encrypt, settings.store);
        const std::string home = (layout.home() / "").string(), store = settings.store + "/";
        if (is_other_store && (store.starts_with(home) || store.starts_with("file://" + home)))
            warn(settings.store +
                 " is inside the cluster's directory, and would be lost with it; choose a store on "
                 "another disk");
        remember_own_variables(plan, is_other_store);
        const bool must_work = plan.begins || !change.tolerates_outage;
        const Variables earlier = all_variables_of(before);
        if (must_work || (!earlier.empty() && all_variables_of(plan) != earlier))
            if (auto works = check_backup_store(plan); !works) {
                if (must_work) return std::unexpected(works.error());
                warn(text_of(works.error()) + "; the backup keeps the variables that it remembers");
                settings.environment = before.settings.environment;
                plan.credentials = before.credentials;
            }
        plan.spares_snapshots = is_other_store && change.keep.empty() &&
                                settings.keep == backup::default_retention &&
                                has_own_snapshots(layout, plan);
        if (plan.spares_snapshots) settings.keep.clear();
    }
    plan.is_changed |= settings != before.settings || plan.credentials != before.credentials;
    return plan;
}

void save_backup(SharedConfig& config, const BackupPlan& plan) {
    if (!plan.is_changed) return;
    const bool is_second = plan.slot == BackupSlot::second;
    (is_second ? config.second_backup : config.backup) = plan.settings;
    (is_second ? config.second_credentials : config.credentials) = plan.credentials;
}

bool holds_identity_by_default(const BackupSettings& settings, bool is_adopted) {
    return is_encrypted(settings) && !settings.without_identity && !is_adopted;
}

// Without the settings of the backup itself: a new cluster must not write to the store unasked.
Result<std::string> identity_of_server(const Layout& layout) {
    const auto ca = QUORATE_TRY(pki::read_ca(layout.pki()));
    if (!ca) return unavailable("holds no CA", layout.pki());
    pki::ClusterIdentity identity{*ca, QUORATE_TRY(kept_setup(layout)).assigned,
                                  QUORATE_TRY(read_file(layout.tls_names())).value_or("")};
    std::erase_if(identity.settings,
                  [](const auto& one) { return one.first.starts_with("backup_"); });
    return identity_text(identity);
}

std::optional<BackupSettings> backup_after_restore(const std::string& place,
                                                   const std::string& private_key) {
    if (place.empty() || agent::is_a_file({place, ""})) return std::nullopt;
    BackupSettings settings{.former_store = absolute_store(place)};
    if (!private_key.empty()) settings.former_keys = public_keys_of(private_key);
    if (!private_key.empty() && settings.former_keys.empty()) settings.former_keys = {"PUBLIC-KEY"};
    return settings;
}

std::string advice_on_backup(const Layout& layout, const BackupSettings& settings) {
    std::string enable = "quorate backup enable";
    if (settings.enabled && agent::leaves_in_plain_text(settings.store, settings.encrypt_to))
        return agent::is_plain + agent::how_to_encrypt(enable + in_dir(layout));
    if (settings.enabled || settings.former_store.empty()) return {};
    enable += " " + as_word(settings.former_store) + in_dir(layout);
    for (const std::string& key : settings.former_keys)
        enable += " --encrypt-to " + as_word(key);
    return "this cluster began from " + settings.former_store +
           ", and does not write there. If it is a copy, run: quorate backup disable" +
           in_dir(layout) + "; if it replaces the former cluster, " +
           (agent::leaves_in_plain_text(settings.former_store, settings.former_keys)
                ? std::string("the store ") + agent::would_be_plain + agent::how_to_encrypt(enable)
                : "run: " + enable);
}

std::string render(const BackupPlan& plan, const Layout& layout) {
    const BackupSettings& settings = plan.settings;
    const bool is_second = plan.slot == BackupSlot::second;
    if (!settings.enabled && is_second) return "the cluster has no second backup\n";
    if (!settings.enabled && !plan.store_beside.empty())
        return "the first backup is off; the second one, to " + plan.store_beside +
               ", goes on until: " + backup_command("disable", BackupSlot::second) +
               in_dir(layout) + "\n";
    if (!settings.enabled) return "the cluster has no backup\n";
    std::string text =
        (is_second ? "second store: " : "") +
        std::string(settings.continuous ? "continuous backup to " : "scheduled snapshots to ") +
        settings.store + (is_encrypted(settings) ? ", encrypted" : ", not encrypted") +
        (settings.with_identity ? ", with the CA and the settings" : "") +
        "; snapshots: " + (settings.schedule.empty() ? "24h" : settings.schedule) +
        "; keeps: " + (settings.keep.empty() ? "everything" : settings.keep) +
        (settings.drill.empty() ? "" : "; drills: " + settings.drill) + "\n";
    if (plan.spares_snapshots)
        text +=
            "the store has snapshots of this cluster already, so none is deleted; to prune it: " +
            backup_command("enable", plan.slot) + " --keep " +
            std::string(backup::default_retention) + in_dir(layout) + "\n";
    if (!plan.credentials.empty())
        text += "the store's credentials are kept in " +
                backup_credentials_directory(layout, plan.slot).string() + "\n";
    return text;
}

bool has_own_store_identity() { return has_identity(own_store_variables()); }

void use_remembered_variables(const Layout& layout, const std::string& place) {
    const auto backup = backup_with_store(layout, place);
    if (!backup || has_own_store_identity()) return;
    const auto variables = agent::store_variables(
        backup->settings, backup_credentials_directory(layout, backup->slot));
    for (const auto& [name, value] : variables.value_or(Variables()))
        ::setenv(name.c_str(), value.c_str(), 0);
}

std::vector<std::string> environment_without_store_variables() {
    std::vector<std::string> all = whole_environment();
    std::erase_if(all, [](const std::string& assignment) {
        // Earlier releases did not remember those of a cloud, so a unit may be their only source.
        const std::string name = assignment.substr(0, assignment.find('='));
        return is_store_variable(name) && !agent::is_cloud_variable(name);
    });
    return all;
}

BackupPlan plan_of_access(const std::string& store, const Variables& remembered) {
    BackupPlan plan{.settings = {.store = store}, .credentials = remembered};
    remember_own_variables(plan, false);
    return plan;
}

Variables all_variables_of(const BackupPlan& plan) {
    Variables all = plan.settings.environment;
    all.insert(plan.credentials.begin(), plan.credentials.end());
    return all;
}

ScopedVariables with_variables_of(const BackupPlan& plan) {
    std::vector<std::string> own;
    for (const auto& [name, value] : own_store_variables())
        own.push_back(name);
    return ScopedVariables(all_variables_of(plan), own);
}

}  // namespace quorate::machine
