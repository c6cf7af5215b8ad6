// quorate client: gives a program a certificate and a user of etcd, and prints its settings.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/pki.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/clients/bundle.hpp"
#include "tools/quorate/clients/limits.hpp"
#include "tools/quorate/clients/notes.hpp"
#include "tools/quorate/clients/password.hpp"
#include "tools/quorate/clients/programs.hpp"
#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/user/named_files.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ClientArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string name;
    std::string program;
    std::optional<std::string> prefix;
    bool all_keys = false;
    bool is_read_only = false;
    std::string password_file;
    std::string to;
    std::string group;
};

const ClientProgram& program_of(const ClientArguments& arguments) {
    return program_named(arguments.program.empty() ? arguments.name : arguments.program);
}

Result<void> check_client_arguments(const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    if (!pki::is_client_name(arguments.name))
        return refused("use up to 63 lowercase letters, digits and hyphens",
                       "client \"" + arguments.name + "\"");
    if (arguments.name == etcd::root)
        return refused("is the name of etcd's administrator; choose another", "client root");
    if (!program.uses_gateway && !arguments.password_file.empty())
        return refused(std::string(program.name) +
                           " logs in with its certificate; for a password, use --for gateway",
                       "--password-file");
    if (program.needs_root && arguments.prefix)
        return refused(std::string(program.name) + " compacts etcd, so it needs all keys",
                       "--prefix");
    if (program.needs_root && arguments.is_read_only)
        return refused(std::string(program.name) + " cannot work without writing", "--read-only");
    if (arguments.prefix && arguments.all_keys)
        return refused("give either --prefix or --all-keys", "--prefix " + *arguments.prefix);
    return {};
}

std::optional<ClientRow> row_named(const std::vector<ClientRow>& rows, const std::string& name) {
    const auto row = std::ranges::find(rows, name, &ClientRow::name);
    return row == rows.end() ? std::nullopt : std::optional(*row);
}

// The certificate of shop.3 shows that shop and shop.2 were removed, also when a migration has
// replaced etcd's record of that. Enters them into `rights`, and returns those that were missing.
std::vector<std::string> note_users_before(const std::optional<ClientRow>& row,
                                           ClusterRights& rights) {
    constexpr unsigned number_max = 10'000;
    std::vector<std::string> missing;
    for (unsigned number = 1; row && number < number_max; ++number) {
        const std::string user = pki::user_of_client(row->name(), number);
        if (user == row->user()) {
            for (const std::string& one : missing)
                rights.roles.insert(role_of_removed(one));
            return missing;
        }
        if (!rights.was_removed(user)) missing.push_back(user);
    }
    return {};
}

// The client's role goes last, so that a command that was killed finds the client again.
Result<void> remove_user(const etcd::UserAdmin& users, const std::string& user) {
    QUORATE_TRY(users.delete_user(user));
    QUORATE_TRY(users.delete_role(role_of_password(user)));
    QUORATE_TRY(users.add_role(role_of_removed(user)));
    return users.delete_role(role_of_client(user));
}

// What `client add` does to etcd's users.
struct Grant {
    std::string user;
    std::optional<UserRights> rights = {};        // afterwards; nullopt: the client gets no user
    std::vector<std::string> removed_users = {};  // earlier ones that etcd has no record of
    bool sets_limit = false;
    bool takes_rights = false;  // from a certificate that may be in use
};

// Refuses if the client would end up with more rights than the command names.
Result<void> check_rights(const UserRights& before, bool is_listed,
                          const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    const std::string subject = "client " + arguments.name;
    for (const std::string& role : before.other_roles)
        if (!(program.needs_root && role == etcd::root))
            return refused("its etcd user has the role " + role + ", which does not fit --for " +
                               std::string(program.name) +
                               "; give the --for that it was added with, or choose another name",
                           subject);
    if (program.needs_root) {
        if (before.prefixes.empty()) return {};
        return refused("was added without the role root; remove it first, or choose another name",
                       subject);
    }
    // Only etcd keeps the prefixes, so a migration can lose them.
    if (before.prefixes.empty() && !arguments.prefix && !arguments.all_keys &&
        !arguments.is_read_only && std::string_view(program.prefix).empty() && is_listed)
        return refused("needs --prefix or --all-keys, which say what it may use", subject);
    return {};
}

// Without --prefix, a client that has rights gets no further ones. A read-only one stays so.
UserRights rights_after(UserRights rights, const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    const bool is_read_only = arguments.is_read_only || rights.is_read_only();
    rights.is_client = true;
    if (program.needs_root) {
        rights.other_roles = {etcd::root};
    } else if (arguments.all_keys || arguments.prefix || rights.prefixes.empty()) {
        const std::string prefix =
            arguments.all_keys ? "" : arguments.prefix.value_or(program.prefix);
        std::erase_if(rights.prefixes,
                      [&](const std::string& one) { return one.empty() || one == prefix; });
        rights.prefixes.push_back(prefix);
        if (!prefix.empty()) rights.read_only.erase("");
    }
    if (is_read_only) rights.read_only = {rights.prefixes.begin(), rights.prefixes.end()};
    return rights;
}

Result<Grant> plan_grant(const ClientSession& session, const std::vector<ClientRow>& rows,
                         const ClientArguments& arguments) {
    ClusterRights all = session.rights;
    const auto row = row_named(rows, arguments.name);
    Grant grant;
    grant.removed_users = note_users_before(row, all);
    grant.user = all.user_of(arguments.name);
    // An earlier release has removed the client, and has left no record of that in etcd.
    const auto left = row_named(QUORATE_TRY(session.clients->unlisted()), arguments.name);
    if (left && left->user() == grant.user && !all.users.contains(grant.user)) {
        all.roles.insert(role_of_removed(grant.user));
        grant.removed_users.push_back(std::exchange(grant.user, all.user_of(arguments.name)));
    }
    if (grant.user.size() > pki::common_name_max)
        return refused("was removed, and is too long for a number after it; choose another name",
                       "client " + arguments.name);
    const bool exists = all.users.contains(grant.user);
    const UserRights before = all.users[grant.user];
    if (program_of(arguments).uses_gateway && arguments.password_file.empty() && !exists) {
        if (!arguments.prefix && !arguments.is_read_only) return grant;
        return refused("needs --password-file: a program that speaks JSON logs in with a password",
                       arguments.prefix ? "--prefix " + *arguments.prefix : "--read-only");
    }
    QUORATE_TRY(check_rights(before, row.has_value(), arguments));
    grant.rights = rights_after(before, arguments);
    grant.sets_limit = grant.rights->is_limited() &&
                       (arguments.prefix || arguments.is_read_only || before.prefixes.empty());
    const bool was_in_use = exists || (row && row->user() == grant.user);
    // A client that only loses the right to write may keep its watches.
    const bool loses_keys = !grant.rights->has_all_keys();
    grant.takes_rights =
        grant.sets_limit &&
        (all.are_in_force ? loses_keys && before.has_all_keys()
                          : (loses_keys && was_in_use) || !session.rights.limits().empty());
    return grant;
}

// False: the role had these rights already.
Result<bool> set_key_rights(const etcd::UserAdmin& users, const std::string& role,
                            const UserRights& wanted) {
    bool has_changed = false;
    const auto held = QUORATE_TRY(users.rights_of(role));
    for (const etcd::KeyRight& right : held) {
        if (!right.may_write || !wanted.is_read_only()) continue;
        QUORATE_TRY(users.allow(role, {right.first, right.end, false}));
        has_changed = true;
    }
    // A prefix that the role has already may be read-only by an administrator's choice.
    for (const std::string& prefix : wanted.prefixes) {
        if (std::ranges::count(held, prefix, &etcd::KeyRight::first) > 0) continue;
        etcd::KeyRight right = etcd::right_to_prefix(prefix);
        right.may_write = !wanted.read_only.contains(prefix);
        QUORATE_TRY(users.allow(role, right));
        has_changed = true;
    }
    for (const etcd::KeyRight& right : held) {
        if (!right.first.empty() || wanted.has_all_keys()) continue;
        QUORATE_TRY(users.revoke(role, right));
        has_changed = true;
    }
    return has_changed;
}

// False: etcd's users were as wanted. Each change costs the backup a full snapshot, so none is made
// in vain. `turns_on`: the caller turns authentication on next.
Result<bool> carry_out(const Grant& grant, const ClientSession& session,
                       const std::optional<std::string>& password, bool turns_on) {
    const etcd::UserAdmin& users = session.users;
    for (const std::string& user : grant.removed_users)
        QUORATE_TRY(remove_user(users, user));
    bool has_changed = !grant.removed_users.empty();
    if (!grant.rights) return has_changed;
    const auto found = session.rights.users.find(grant.user);
    const bool exists = found != session.rights.users.end();
    const UserRights before = exists ? found->second : UserRights{};
    if (password)
        has_changed |= QUORATE_TRY(ensure_password(session, grant.user, *password, turns_on));
    else if (!exists)
        QUORATE_TRY(users.add_user(grant.user, std::nullopt));
    const std::string role = role_of_client(grant.user);
    if (!before.is_client) {
        QUORATE_TRY(users.add_role(role));
        QUORATE_TRY(users.grant_role(grant.user, role));
        has_changed = true;
    }
    for (const std::string& other : grant.rights->other_roles) {
        if (std::ranges::count(before.other_roles, other) > 0) continue;
        QUORATE_TRY(users.grant_role(grant.user, other));
        has_changed = true;
    }
    return QUORATE_TRY(set_key_rights(users, role, *grant.rights)) || has_changed;
}

// `is_on`: etcd's authentication.
std::string grant_in_words(const Remote& target, const Grant& grant, bool is_on) {
    if (!grant.rights)
        return "It has no etcd user. For authentication, repeat this command with --password-file.";
    if (grant.rights->is_limited() && !is_on)
        return "It may use all keys until you run " + target.command("auth enable") + ".";
    const bool may_write_all = grant.rights->other_roles.empty() && grant.rights->read_only.empty();
    return "Its etcd user " + grant.user + (may_write_all ? " may read and write " : " has ") +
           rights_text(*grant.rights) +
           (grant.rights->is_read_only() ? ". To let it write, remove it and add it again." : ".");
}

// The settings on stdout are read by a shell, so the steps of a restart go to stderr.
Result<void> end_watches_beside_settings(Remote& target, const ClientSession& session) {
    std::streambuf* const settings = std::cout.rdbuf(std::cerr.rdbuf());
    auto ended = end_former_watches(target, session);
    std::cout.rdbuf(settings);
    return ended;
}

// Returns how the client finds its files on the machine where the archive is unpacked.
Result<ClientAccess> write_bundle(const ClientArguments& arguments, const ClientAccess& here) {
    const std::string folder = "etcd-" + arguments.name;
    const auto validity = QUORATE_TRY(pki::validity_of(here.directory / "tls.crt"));
    const auto archive = QUORATE_TRY(bundle_of(here.directory, folder, arguments.group));
    const NamedOutput output(arguments.to);
    const bool is_new = !output.exists();
    QUORATE_TRY(replace_file(output.path(), archive));
    QUORATE_TRY(output.deliver());
    const std::string file = as_word(std::filesystem::path(arguments.to).filename());
    return ClientAccess{
        "/etc/" + folder,
        here.endpoints,
        {file + " has its key. On the client's machine, run: sudo tar -xf " + file + " -C /etc",
         "That copy expires at " + utc_text(validity.end) + ". Repeat both commands after " +
             utc_text(validity.due) + ", and when the CA is replaced."},
        "",
        here.has_changed || is_new};
}

// Lets etcd remember the files that this server has made. Adds a sentence to `access` for each set
// of files that etcd forgets instead.
Result<void> note_files(const ClientSession& session, const std::string& user,
                        const ClientArguments& arguments, ClientAccess& access) {
    const Holdings holdings = QUORATE_TRY(session.clients->holdings({}));
    const auto own = std::ranges::find_if(holdings.renewed, [&](const ClientCopy& copy) {
        return copy.server == holdings.here && copy.files.user == user;
    });
    if (holdings.here.empty() || own == holdings.renewed.end()) return {};
    ClientCopy made = *own;
    if (arguments.to.ends_with(".tar")) {
        made.archive = std::filesystem::path(arguments.to).filename();
        made.files.group = arguments.group;
    }
    const NoteChanges changes = notes_after_add(made, holdings, session.rights.roles);
    for (const auto& [copy, role] : changes.deleted)
        if (copy.archive.empty() && holdings.has_left(copy.server))
            access.notes.push_back(
                "Its files on the former server " + json_line(copy.server) +
                " are not renewed, and are no longer listed. Give a program there an archive.");
    access.has_changed |= !changes.are_none();
    return write_notes(changes, session.users);
}

Result<Outcome> add_named_client(const ClientArguments& arguments) {
    QUORATE_TRY(as_input(check_client_arguments(arguments)));
    std::optional<std::string> password;
    if (!arguments.password_file.empty()) {
        password = QUORATE_TRY(as_input(read_password(arguments.password_file)));
    }
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const bool bundles = arguments.to.ends_with(".tar");
    if (bundles && !target->own_folder())
        return bad_input("an archive is for servers; in Kubernetes, a client mounts its Secret",
                         "--to " + arguments.to);
    const auto session = QUORATE_TRY(from_cluster(open_session_for_change(*target, "client add")));
    const auto rows = QUORATE_TRY(from_cluster(session.clients->list()));
    const Grant grant = QUORATE_TRY(from_cluster(plan_grant(session, rows, arguments)));
    const ClientProgram& program = program_of(arguments);
    pki::NamedClient client{grant.user, program.uses_gateway};
    const bool turns_on = grant.sets_limit && !session.rights.are_in_force;
    if (turns_on) {
        PlannedClients planned{QUORATE_TRY(from_cluster(rows_of_cluster(session))), session.rights,
                               program.uses_gateway};
        planned.rows.push_back({client, ""});
        planned.rights.users[grant.user] = *grant.rights;
        QUORATE_TRY(from_cluster(check_all_clients(*target, session, planned)));
    }
    if (std::error_code error; !arguments.to.empty() && !bundles)
        client.directory =
            (std::filesystem::absolute(arguments.to, error) / "").lexically_normal().parent_path();
    // The group of an archive is one of the other machine.
    auto access = QUORATE_TRY(with_cause(
        FailureCause::refusal, session.clients->add(client, bundles ? "" : arguments.group)));
    if (grant.takes_rights) QUORATE_TRY(from_cluster(note_former_watches(session)));
    const bool has_changed_users =
        QUORATE_TRY(from_cluster(carry_out(grant, session, password, turns_on))) || turns_on ||
        (grant.sets_limit && has_former_watches(session.rights));
    if (turns_on) QUORATE_TRY(from_cluster(turn_authentication_on(session)));
    // The note of an archive must not claim a certificate that was never written.
    if (bundles) access = QUORATE_TRY(write_bundle(arguments, access));
    QUORATE_TRY(from_cluster(note_files(session, grant.user, arguments, access)));
    if (grant.sets_limit) QUORATE_TRY(from_cluster(end_watches_beside_settings(*target, session)));

    const bool has_changed = has_changed_users || access.has_changed;
    if (!has_changed) std::cout << "# Client " << arguments.name << " is unchanged.\n";
    if (!bundles)
        std::cout << "# The agents renew the certificate of client " << arguments.name << ".\n";
    std::cout << "# " << grant_in_words(*target, grant, turns_on || session.rights.are_in_force)
              << "\n";
    if (turns_on) std::cout << "# For that limit, etcd's authentication was turned on.\n";
    for (const std::string& note : access.notes)
        std::cout << "# " << note << "\n";
    const std::string settings = program.settings(grant.user, access);
    std::cout << settings << std::flush;
    // A script may take the last line of the text for the program's flags.
    return Outcome{.has_changed = has_changed,
                   .message = "client " + arguments.name + " is set up",
                   .fields = {{"client", arguments.name},
                              {"user", grant.user},
                              {"directory", access.directory.string()},
                              {"endpoints", access.endpoints},
                              {"settings", settings}},
                   .is_message_only_in_json = true};
}

std::string rights_in_list(const ClusterRights& all, const std::string& user) {
    const auto found = all.users.find(user);
    const std::string own = found != all.users.end() ? rights_text(found->second)
                            : all.was_removed(user)  ? "none: it was removed"
                                                     : "none: it has no etcd user";
    const bool has_no_limit =
        found != all.users.end() && found->second.has_all_keys() && !found->second.is_limited();
    return all.are_in_force || has_no_limit ? own : "all keys: authentication is off";
}

nlohmann::json rights_json(const ClusterRights& all, const std::string& user) {
    const bool has_user = all.users.contains(user);
    const UserRights rights = has_user ? all.users.at(user) : UserRights{};
    return {{"user", has_user},
            {"roles", rights.other_roles},
            {"prefixes", rights.prefixes},
            {"read_only", rights.is_read_only()},
            {"in_force", all.are_in_force}};
}

// nullopt: only the etcd user is known.
std::optional<std::string> login_of(const pki::ClientFiles& files) {
    if (files.directory.empty()) return std::nullopt;
    return files.uses_gateway ? "password" : "certificate";
}

// One object for each user, with all of its files.
nlohmann::json clients_json(const Inventory& inventory,
                            const std::optional<ClusterRights>& rights) {
    nlohmann::json all = nlohmann::json::array();
    for (const KnownFiles& known : inventory.files) {
        const pki::ClientFiles& files = known.copy.files;
        const auto login = login_of(files);
        if (all.empty() || all.back()["user"] != files.user)
            all.push_back({{"name", known.copy.name()},
                           {"user", files.user},
                           {"login", login ? nlohmann::json(*login) : nullptr},
                           {"rights", rights ? rights_json(*rights, files.user) : nullptr},
                           {"certificate", nullptr},
                           {"files", nlohmann::json::array()}});
        if (known.renewal == Renewal::by_agents && known.copy.server == inventory.holdings.here)
            all.back()["certificate"] = files.directory;
        if (!files.directory.empty()) all.back()["files"].push_back(files_json(known));
    }
    return all;
}

Result<void> list_named_clients(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    Inventory inventory{QUORATE_TRY(from_cluster(target->clients("client list")))};
    std::optional<ClusterRights> rights;
    if (auto session = open_client_session(*target, "client list")) {
        rights = session->rights;
        inventory = QUORATE_TRY(inventory_of(std::move(*session)));
    } else {
        inventory.gap = session.error();
        inventory.holdings = QUORATE_TRY(inventory.clients->holdings({}));
        inventory.files = known_files(inventory.holdings, {});
    }
    std::vector<std::vector<std::string>> table = {
        {"CLIENT", "LOGIN", "RIGHTS", "CERTIFICATE", "RENEWED-BY", "ENDS"}};
    for (const KnownFiles& known : inventory.files)
        table.push_back({known.copy.name(), login_of(known.copy.files).value_or("-"),
                         rights ? rights_in_list(*rights, known.copy.files.user) : "unknown",
                         place_text(known), renewal_text(known), end_text(known)});
    if (!printed(arguments.format, clients_json(inventory, rights)))
        std::cout << render_table(table) << std::flush;
    if (inventory.gap)
        warn("the rights are unknown, and so are files that are not renewed: " +
             text_of(*inventory.gap));
    for (const checkup::Finding& finding : unrenewed_clients(*target, inventory))
        warn(finding.evidence + "; " + finding.next_step);
    return {};
}

// Safe to repeat, also after it was killed.
Result<Outcome> remove_with_user(Remote& target, const ClientSession& session,
                                 const std::string& name) {
    ClusterRights rights = session.rights;
    const auto row = row_named(QUORATE_TRY(session.clients->list()), name);
    const auto left = row ? row : row_named(QUORATE_TRY(session.clients->unlisted()), name);
    std::vector<std::string> removed = note_users_before(left, rights);
    const std::string user = rights.user_of(name);
    const auto rows = QUORATE_TRY(rows_of_cluster(session));
    const bool exists = rights.roles.contains(role_of_client(user)) ||
                        (left && left->user() == user) ||
                        std::ranges::count(rows, user, &ClientRow::user) > 0;
    if (!exists && !rights.was_removed(name))
        return refused("there is no such client", "client " + name);
    if (!rights.are_in_force) {
        PlannedClients planned{rows, rights};
        planned.rights.users.erase(user);
        planned.rights.roles.insert(role_of_removed(user));
        QUORATE_TRY(check_all_clients(target, session, planned));
    }
    if (exists || !rights.are_in_force) QUORATE_TRY(note_former_watches(session));
    if (exists) removed.push_back(user);
    for (const std::string& one : removed)
        QUORATE_TRY(remove_user(session.users, one));
    const NoteChanges notes = notes_after_removal(name, rights.roles);
    QUORATE_TRY(write_notes(notes, session.users));
    if (!rights.are_in_force) {
        QUORATE_TRY(turn_authentication_on(session));
        std::cout << "etcd's authentication was turned on" << std::endl;
    }
    const std::string rest = row ? "; " + QUORATE_TRY(session.clients->remove(*row)) : "";
    QUORATE_TRY(end_former_watches(target, session));
    // In Kubernetes only the release ends the renewal.
    const bool ends_renewal = row && target.own_folder();
    const bool has_changed = !removed.empty() || !notes.are_none() || !rights.are_in_force ||
                             has_former_watches(rights) || ends_renewal;
    const std::string subject = "client " + name;
    if (has_changed) return changed(subject + " can no longer read or write any key" + rest);
    if (row) std::cout << rest.substr(2) << std::endl;
    return unchanged(subject + " is removed already");
}

Result<Outcome> remove_named_client(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto session =
        QUORATE_TRY(from_cluster(open_session_for_change(*target, "client remove")));
    return from_cluster(remove_with_user(*target, session, arguments.name));
}

}  // namespace

void add_client(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<ClientArguments>(new_locator);
    const Verb verb = program.add_verb("client", "gives programs access to etcd");
    const Verb adding = verb.add_verb(
        "add", "creates a certificate and an etcd user for a program, and prints its settings");
    adding.add_option("client", arguments->name, "name of the client").required();
    std::vector<std::string> programs;
    for (const ClientProgram& known : client_programs())
        programs.emplace_back(known.name);
    adding
        .add_option("--for", arguments->program,
                    "the program; gateway: any that speaks JSON; default: the client's name, or "
                    "etcdctl")
        .one_of(programs);
    adding.add_option(
        "--prefix", [arguments](const std::string& prefix) { arguments->prefix = prefix; },
        "the only keys that it may use; turns authentication on; default: /service/ for patroni, "
        "else all, "
        "which in Kubernetes needs --all-keys");
    adding.add_flag("--all-keys", arguments->all_keys, "it may use all keys");
    adding.add_flag("--read-only", arguments->is_read_only,
                    "it may read its keys, but not write them; turns authentication on");
    adding.add_option("--password-file", arguments->password_file,
                      "file with the password of its etcd user, for patroni and gateway");
    adding
        .add_option("--to", arguments->to,
                    "directory in which it reads its certificate; NAME.tar: an archive for another "
                    "machine")
        .names_output();
    adding.add_option("--group", arguments->group, "group that may read that directory")
        .needs("--to");
    arguments->locator->add_options(adding);
    runs_change(adding, [arguments] { return add_named_client(*arguments); });
    const Verb listing = verb.add_verb("list", "lists the clients, their rights and their files");
    arguments->locator->add_options(listing);
    arguments->add_format(listing);
    listing.runs([arguments] { return list_named_clients(*arguments); });
    const Verb removing = verb.add_verb("remove", "locks a client out; turns authentication on");
    removing.add_option("client", arguments->name, "name of the client").required();
    arguments->locator->add_options(removing);
    runs_change(removing, [arguments] { return remove_named_client(*arguments); });
}

}  // namespace quorate::cli
