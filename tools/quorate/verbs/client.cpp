// quorate client: gives a program a certificate and a user of etcd, and prints its settings.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/pki/pki.hpp"
#include "tools/quorate/clients/bundle.hpp"
#include "tools/quorate/clients/limits.hpp"
#include "tools/quorate/clients/programs.hpp"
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
    std::string password_file;
    std::string to;
    std::string group;
};

const ClientProgram& program_of(const ClientArguments& arguments) {
    const std::string& wanted = arguments.program.empty() ? arguments.name : arguments.program;
    const auto programs = client_programs();
    const auto found = std::ranges::find(programs, wanted, &ClientProgram::name);
    return found == programs.end() ? programs.front() : *found;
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
        std::string_view(program.prefix).empty() && is_listed)
        return refused("needs --prefix or --all-keys, which say what it may use", subject);
    return {};
}

// Without --prefix, a client that has rights gets no further ones.
UserRights rights_after(UserRights rights, const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    rights.is_client = true;
    if (program.needs_root) {
        rights.other_roles = {etcd::root};
    } else if (arguments.all_keys || arguments.prefix || rights.prefixes.empty()) {
        const std::string prefix =
            arguments.all_keys ? "" : arguments.prefix.value_or(program.prefix);
        std::erase_if(rights.prefixes,
                      [&](const std::string& one) { return one.empty() || one == prefix; });
        rights.prefixes.push_back(prefix);
    }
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
    QUORATE_TRY(check_rights(before, row.has_value(), arguments));
    if (program_of(arguments).uses_gateway && arguments.password_file.empty() && !exists) {
        if (!arguments.prefix) return grant;
        return refused("needs --password-file: a program that speaks JSON logs in with a password",
                       "--prefix " + *arguments.prefix);
    }
    grant.rights = rights_after(before, arguments);
    grant.sets_limit = grant.rights->is_limited() && (arguments.prefix || before.prefixes.empty());
    const bool was_in_use = exists || (row && row->user() == grant.user);
    grant.takes_rights =
        grant.sets_limit &&
        (all.are_in_force ? before.has_all_keys() : was_in_use || !session.rights.limits().empty());
    return grant;
}

Result<void> carry_out(const Grant& grant, const etcd::UserAdmin& users,
                       const std::optional<std::string>& password) {
    for (const std::string& user : grant.removed_users)
        QUORATE_TRY(remove_user(users, user));
    if (!grant.rights) return {};
    QUORATE_TRY(users.add_user(grant.user, password));
    const std::string role = role_of_client(grant.user);
    QUORATE_TRY(users.add_role(role));
    QUORATE_TRY(users.grant_role(grant.user, role));
    for (const std::string& other : grant.rights->other_roles)
        QUORATE_TRY(users.grant_role(grant.user, other));
    // A prefix that the role has already may be read-only by an administrator's choice.
    const auto held = QUORATE_TRY(users.prefixes_of(role));
    for (const std::string& prefix : grant.rights->prefixes)
        if (std::ranges::count(held, prefix) == 0) QUORATE_TRY(users.allow(role, prefix));
    if (grant.rights->is_limited() && std::ranges::count(held, "") > 0)
        QUORATE_TRY(users.revoke_all_keys(role));
    return {};
}

// `is_on`: etcd's authentication.
std::string grant_in_words(const Remote& target, const Grant& grant, bool is_on) {
    if (!grant.rights)
        return "It has no etcd user. For authentication, repeat this command with --password-file.";
    if (grant.rights->is_limited() && !is_on)
        return "It may use all keys until you run " + target.command("auth enable") + ".";
    return "Its etcd user " + grant.user +
           (grant.rights->other_roles.empty() ? " may read and write " : " has ") +
           rights_text(*grant.rights) + ".";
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
    QUORATE_TRY(replace_file(output.path(), archive));
    QUORATE_TRY(output.deliver());
    const std::string file = as_word(std::filesystem::path(arguments.to).filename());
    return ClientAccess{
        "/etc/" + folder,
        here.endpoints,
        {file + " has its key. On the client's machine, run: sudo tar -xf " + file + " -C /etc",
         "That copy expires at " + utc_text(validity.end) + ". Repeat both commands after " +
             utc_text(validity.due) + ", and when the CA is replaced."}};
}

Result<void> add_named_client(const ClientArguments& arguments) {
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
        PlannedClients planned{rows, session.rights, program.uses_gateway};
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
    QUORATE_TRY(from_cluster(carry_out(grant, session.users, password)));
    if (turns_on) QUORATE_TRY(from_cluster(turn_authentication_on(session)));
    if (grant.sets_limit) QUORATE_TRY(from_cluster(end_watches_beside_settings(*target, session)));
    if (bundles)
        access = QUORATE_TRY(write_bundle(arguments, access));
    else
        std::cout << "# The agents renew the certificate of client " << arguments.name << ".\n";
    std::cout << "# " << grant_in_words(*target, grant, turns_on || session.rights.are_in_force)
              << "\n";
    if (turns_on) std::cout << "# For that limit, etcd's authentication was turned on.\n";
    for (const std::string& note : access.notes)
        std::cout << "# " << note << "\n";
    std::cout << program.settings(grant.user, access) << std::flush;
    return {};
}

std::string rights_in_list(const ClusterRights& all, const std::string& user) {
    const auto found = all.users.find(user);
    const std::string own = found != all.users.end() ? rights_text(found->second)
                            : all.was_removed(user)  ? "none: it was removed"
                                                     : "none: it has no etcd user";
    if (all.are_in_force || (found != all.users.end() && found->second.has_all_keys())) return own;
    return "all keys: authentication is off";
}

nlohmann::json rights_json(const ClusterRights& all, const std::string& user) {
    const bool has_user = all.users.contains(user);
    const UserRights rights = has_user ? all.users.at(user) : UserRights{};
    return {{"user", has_user},
            {"roles", rights.other_roles},
            {"prefixes", rights.prefixes},
            {"in_force", all.are_in_force}};
}

Result<void> list_named_clients(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const auto clients = QUORATE_TRY(from_cluster(target->clients("client list")));
    const auto rows = QUORATE_TRY(clients->list());
    const auto session = open_client_session(*target, "client list");
    const ClusterRights rights = session ? session->rights : ClusterRights{};
    nlohmann::json all = nlohmann::json::array();
    std::vector<std::vector<std::string>> table = {{"CLIENT", "LOGIN", "RIGHTS", "CERTIFICATE"}};
    for (const ClientRow& row : rows) {
        const char* login = row.client.uses_gateway ? "password" : "certificate";
        all.push_back({{"name", row.name()},
                       {"user", row.user()},
                       {"login", login},
                       {"rights", session ? rights_json(rights, row.user()) : nullptr},
                       {"certificate", row.kept_in}});
        table.push_back({row.name(), login,
                         session ? rights_in_list(rights, row.user()) : "unknown", row.kept_in});
    }
    // Each server knows only the clients that it renews.
    const bool is_on_server = target->prompt().is_on_server;
    std::vector<std::string> not_renewed;
    for (const auto& [user, own] : rights.users) {
        if (!own.is_client || std::ranges::count(rows, user, &ClientRow::user) > 0) continue;
        const std::string& name = not_renewed.emplace_back(pki::client_of_user(user));
        all.push_back({{"name", name},
                       {"user", user},
                       {"login", nullptr},
                       {"rights", rights_json(rights, user)},
                       {"certificate", nullptr}});
        table.push_back({name, "-", rights_in_list(rights, user),
                         is_on_server ? "none on this server" : "not renewed"});
    }
    if (!printed(arguments.format, all)) std::cout << render_table(table) << std::flush;
    if (!session) warn("the rights are unknown: " + text_of(session.error()));
    if (is_on_server) return {};
    for (const std::string& name : not_renewed)
        warn(name + " has an etcd user, but no certificate of this cluster; to issue one, run " +
             target->command("client add " + name) + "; to delete the user, run " +
             target->command("client remove " + name));
    return {};
}

// Safe to repeat, also after it was killed. Returns a
// clause about what is left of the client.
Result<std::string> remove_with_user(Remote& target, const ClientSession& session,
                                     const std::string& name) {
    ClusterRights rights = session.rights;
    const auto rows = QUORATE_TRY(session.clients->list());
    const auto row = row_named(rows, name);
    const auto left = row ? row : row_named(QUORATE_TRY(session.clients->unlisted()), name);
    std::vector<std::string> removed = note_users_before(left, rights);
    const std::string user = rights.user_of(name);
    const bool exists =
        rights.roles.contains(role_of_client(user)) || (left && left->user() == user);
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
    if (!rights.are_in_force) {
        QUORATE_TRY(turn_authentication_on(session));
        std::cout << "etcd's authentication was turned on" << std::endl;
    }
    const std::string rest = row ? "; " + QUORATE_TRY(session.clients->remove(*row)) : "";
    QUORATE_TRY(end_former_watches(target, session));
    return rest;
}

Result<void> remove_named_client(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto session =
        QUORATE_TRY(from_cluster(open_session_for_change(*target, "client remove")));
    const auto rest = QUORATE_TRY(from_cluster(remove_with_user(*target, session, arguments.name)));
    std::cout << "client " << arguments.name << " can no longer read or write any key" << rest
              << std::endl;
    return {};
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
    adding.runs([arguments] { return add_named_client(*arguments); });
    const Verb listing = verb.add_verb("list", "lists the clients and their rights");
    arguments->locator->add_options(listing);
    arguments->add_format(listing);
    listing.runs([arguments] { return list_named_clients(*arguments); });
    const Verb removing = verb.add_verb("remove", "locks a client out; turns authentication on");
    removing.add_option("client", arguments->name, "name of the client").required();
    arguments->locator->add_options(removing);
    removing.runs([arguments] { return remove_named_client(*arguments); });
}

}  // namespace quorate::cli
