// quorate client: gives a program a certificate and a user of etcd, and prints its settings.
#include <algorithm>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/password_file.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/pki/pki.hpp"
#include "tools/quorate/clients/bundle.hpp"
#include "tools/quorate/clients/programs.hpp"
#include "tools/quorate/clients/session.hpp"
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

Result<std::optional<ClientRow>> find_client(const Clients& clients, const std::string& name) {
    const std::vector<ClientRow> rows = QUORATE_TRY(clients.list());
    const auto row =
        std::ranges::find_if(rows, [&](const ClientRow& one) { return one.client.name == name; });
    return row == rows.end() ? std::nullopt : std::optional(*row);
}

// Refuses if the client would end up with more rights than the command names.
Result<void> check_rights(const ClientSession& session, const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    const std::string subject = "client " + arguments.name;
    const std::string own_role = role_of_client(arguments.name);
    const auto roles = QUORATE_TRY(session.users.roles_of(arguments.name));
    for (const std::string& role : roles)
        if (role != own_role && !(program.needs_root && role == etcd::root))
            return refused("its etcd user has the role " + role + ", which does not fit --for " +
                               std::string(program.name) +
                               "; give the --for that it was added with, or choose another name",
                           subject);
    const auto prefixes = QUORATE_TRY(session.users.prefixes_of(own_role));
    if (program.needs_root) {
        if (prefixes.empty()) return {};
        return refused("was added without the role root; remove it first, or choose another name",
                       subject);
    }
    if (arguments.prefix && std::ranges::find(prefixes, "") != prefixes.end())
        return refused("may use all keys; to limit it, remove it first", subject);
    // Only etcd keeps the prefixes, so a restore can lose them.
    if (prefixes.empty() && !arguments.prefix && !arguments.all_keys &&
        std::string_view(program.prefix).empty() &&
        QUORATE_TRY(find_client(*session.clients, arguments.name)))
        return refused(
            "needs --prefix or --all-keys, which say what it may use once authentication is on",
            subject);
    return {};
}

// What the etcd user of a client may do once authentication is on.
struct ClientRights {
    bool has_user = false;
    std::vector<std::string> other_roles = {};  // beside the client's own, such as root
    std::vector<std::string> prefixes = {};     // of its own role; an empty one is all keys
};

Result<ClientRights> rights_of(const etcd::UserAdmin& users, const std::string& client) {
    ClientRights rights{true, QUORATE_TRY(users.roles_of(client))};
    if (std::erase(rights.other_roles, role_of_client(client)) > 0)
        rights.prefixes = QUORATE_TRY(users.prefixes_of(role_of_client(client)));
    return rights;
}

std::string rights_text(const ClientRights& rights) {
    if (!rights.has_user) return "none: it has no etcd user";
    std::string text;
    for (const std::string& role : rights.other_roles)
        text += (text.empty() ? "the role " : " and the role ") + role;
    for (const std::string& prefix : rights.prefixes)
        text += (text.empty() ? "" : " and ") + (prefix.empty() ? "all keys" : prefix + "*");
    return text.empty() ? "none" : text;
}

// Returns what the user may do. Without --prefix, a client that has rights gets no further ones.
Result<std::string> grant_rights(const etcd::UserAdmin& users, const ClientArguments& arguments) {
    const ClientProgram& program = program_of(arguments);
    // This role also shows that the user belongs to a client.
    const std::string role = role_of_client(arguments.name);
    QUORATE_TRY(users.add_role(role));
    QUORATE_TRY(users.grant_role(arguments.name, role));
    if (program.needs_root) {
        QUORATE_TRY(users.grant_role(arguments.name, etcd::root));
        return std::string("has the role root");
    }
    if (arguments.all_keys)
        QUORATE_TRY(users.allow(role, ""));
    else if (arguments.prefix || QUORATE_TRY(users.prefixes_of(role)).empty())
        QUORATE_TRY(users.allow(role, arguments.prefix.value_or(program.prefix)));
    return "may read and write " + rights_text(QUORATE_TRY(rights_of(users, arguments.name)));
}

// Returns a sentence about the client's user.
Result<std::string> add_user_of_client(const etcd::UserAdmin& users,
                                       const ClientArguments& arguments,
                                       const std::optional<std::string>& password) {
    const auto known = QUORATE_TRY(users.users());
    const bool exists = std::ranges::find(known, arguments.name) != known.end();
    if (program_of(arguments).uses_gateway && !password && !exists)
        return std::string(
            "It has no etcd user. For authentication, repeat this command with --password-file.");
    QUORATE_TRY(users.add_user(arguments.name, password));
    return "With authentication on, its etcd user " + QUORATE_TRY(grant_rights(users, arguments)) +
           ".";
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
    const auto session = QUORATE_TRY(from_cluster(open_client_session(*target, "client add")));
    QUORATE_TRY(from_cluster(check_rights(session, arguments)));
    const ClientProgram& program = program_of(arguments);
    pki::NamedClient client{arguments.name, program.uses_gateway};
    if (std::error_code error; !arguments.to.empty() && !bundles)
        client.directory =
            (std::filesystem::absolute(arguments.to, error) / "").lexically_normal().parent_path();
    // The group of an archive is one of the other machine.
    auto access = QUORATE_TRY(with_cause(
        FailureCause::refusal, session.clients->add(client, bundles ? "" : arguments.group)));
    const auto user =
        QUORATE_TRY(from_cluster(add_user_of_client(session.users, arguments, password)));
    if (bundles)
        access = QUORATE_TRY(write_bundle(arguments, access));
    else
        std::cout << "# The agents renew the certificate of client " << arguments.name << ".\n";
    std::cout << "# " << user << "\n";
    for (const std::string& note : access.notes)
        std::cout << "# " << note << "\n";
    std::cout << program.settings(arguments.name, access) << std::flush;
    return {};
}

using RightsByClient = std::map<std::string, ClientRights>;

// Also of the users that are no listed client, but have a client's role: a restore brings those
// back.
Result<RightsByClient> read_rights(Remote& target, const std::vector<ClientRow>& rows) {
    const ClientSession session = QUORATE_TRY(open_client_session(target, "client list"));
    RightsByClient rights;
    for (const ClientRow& row : rows)
        rights[row.client.name] = {};
    const auto users = QUORATE_TRY(session.users.users());
    for (const std::string& user : users) {
        const auto roles = QUORATE_TRY(session.users.roles_of(user));
        if (rights.contains(user) || std::ranges::find(roles, role_of_client(user)) != roles.end())
            rights[user] = QUORATE_TRY(rights_of(session.users, user));
    }
    return rights;
}

nlohmann::json rights_json(const ClientRights& rights) {
    return {
        {"user", rights.has_user}, {"roles", rights.other_roles}, {"prefixes", rights.prefixes}};
}

Result<void> list_named_clients(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const auto clients = QUORATE_TRY(from_cluster(target->clients("client list")));
    const auto rows = QUORATE_TRY(clients->list());
    const auto known = read_rights(*target, rows);
    RightsByClient rights = known.value_or(RightsByClient{});
    nlohmann::json all = nlohmann::json::array();
    std::vector<std::vector<std::string>> table = {{"CLIENT", "LOGIN", "RIGHTS", "CERTIFICATE"}};
    for (const auto& [client, kept_in] : rows) {
        const char* login = client.uses_gateway ? "password" : "certificate";
        const auto own = rights.extract(client.name);
        all.push_back({{"name", client.name},
                       {"login", login},
                       {"rights", own ? rights_json(own.mapped()) : nullptr},
                       {"certificate", kept_in}});
        table.push_back({client.name, login, own ? rights_text(own.mapped()) : "unknown", kept_in});
    }
    // Each server knows only the clients that it renews.
    const bool is_on_server = target->prompt().is_on_server;
    for (const auto& [user, left] : rights) {
        all.push_back({{"name", user},
                       {"login", nullptr},
                       {"rights", rights_json(left)},
                       {"certificate", nullptr}});
        table.push_back(
            {user, "-", rights_text(left), is_on_server ? "none on this server" : "not renewed"});
    }
    if (!printed(arguments.format, all)) std::cout << render_table(table) << std::flush;
    if (!known) warn("the rights are unknown: " + text_of(known.error()));
    if (is_on_server) return {};
    for (const auto& [user, left] : rights)
        warn(user + " has an etcd user, but no certificate of this cluster; to issue one, run " +
             target->command("client add " + user) + "; to delete the user, run " +
             target->command("client remove " + user));
    return {};
}

// The client stays listed until its user is gone, so a command that was killed can be repeated.
Result<std::string> remove_with_user(const ClientSession& session, const std::string& name) {
    const auto row = QUORATE_TRY(find_client(*session.clients, name));
    // A restore brings back the user of a client that was removed since its snapshot.
    const auto roles = QUORATE_TRY(session.users.roles_of(name));
    if (!row && std::ranges::find(roles, role_of_client(name)) == roles.end())
        return refused("there is no such client", "client " + name);
    QUORATE_TRY(session.users.delete_user(name));
    QUORATE_TRY(session.users.delete_role(role_of_client(name)));
    if (!row) return std::string("it was not listed any more");
    return session.clients->remove(*row);
}

Result<void> remove_named_client(const ClientArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto session = QUORATE_TRY(from_cluster(open_client_session(*target, "client remove")));
    const auto left = QUORATE_TRY(from_cluster(remove_with_user(session, arguments.name)));
    std::cout << "client " << arguments.name << " has no etcd user any more; " << left << "\n";
    if (!authentication_is_known_on(session))
        std::cout << "while authentication is off, its certificate works until it expires or the "
                     "CA is replaced\n";
    std::cout << "if its key has leaked, replace the CA: a new client of this name, or a restore, "
                 "would let that key in again"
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
        "keys that it may use once authentication is on; default: /service/ for patroni, else all, "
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
    const Verb removing = verb.add_verb("remove", "deletes the etcd user of a client");
    removing.add_option("client", arguments->name, "name of the client").required();
    arguments->locator->add_options(removing);
    removing.runs([arguments] { return remove_named_client(*arguments); });
}

}  // namespace quorate::cli
