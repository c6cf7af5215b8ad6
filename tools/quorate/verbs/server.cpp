// quorate server: runs one server of a cluster on several machines. Its subcommands install it, and
// list and remove servers (tools/quorate/server).
#include <iostream>

#include "tools/cli/duration.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/server/formats.hpp"
#include "tools/quorate/server/install.hpp"
#include "tools/quorate/server/roster.hpp"
#include "tools/quorate/systemd/service.hpp"
#include "tools/quorate/verbs/set.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct RosterArguments {
    std::string dir = default_dir();
    std::string format = "text";
    std::string name;
    std::vector<std::string> names;
    bool cancels = false;
    bool is_alone = false;
    bool is_last = false;
    Duration timeout = "5m";
};

using RosterAction =
    std::function<Result<Outcome>(const RosterArguments&, const machine::Layout&, Span)>;

Verb add_roster_verb(const Verb& server, const std::shared_ptr<RosterArguments>& arguments,
                     const char* name, const char* help, const RosterAction& act) {
    const Verb verb = server.add_verb(name, help);
    verb.add_option("--dir", arguments->dir, "directory of this server").show_default();
    runs_change(verb, [arguments, act] {
        return act(*arguments, home_at(arguments->dir), arguments->timeout);
    });
    return verb;
}

Result<Outcome> remove_verb(const RosterArguments& arguments, const machine::Layout& layout,
                            Span timeout) {
    if (arguments.cancels) return cancel_removals(layout);
    if (arguments.name.empty()) return bad_input("server remove: name the server to remove");
    return remove_server(layout, arguments.name, timeout);
}

Result<Outcome> leave_verb(const RosterArguments& arguments, const machine::Layout& layout,
                           Span timeout) {
    return arguments.is_alone ? leave_alone(layout, timeout) : leave_cluster(layout, timeout);
}

Result<Outcome> uninstall_verb(const RosterArguments& arguments, const machine::Layout&,
                               Span timeout) {
    const Leaving leaving = arguments.is_alone  ? Leaving::alone
                            : arguments.is_last ? Leaving::as_the_last
                                                : Leaving::with_the_others;
    return uninstall_server(directory_for_root(arguments.dir), leaving, timeout);
}

Result<Outcome> give_up_verb(const RosterArguments& arguments, const machine::Layout& layout,
                             Span) {
    return give_up_servers(layout, arguments.names);
}

void add_roster_verbs(const Verb& server) {
    auto arguments = std::make_shared<RosterArguments>();
    const auto add = std::bind_front(add_roster_verb, server, arguments);
    const Verb list = server.add_verb("list", "lists the servers and their addresses");
    list.add_option("--dir", arguments->dir, "directory of this server").show_default();
    add_output(list, arguments->format);
    list.runs([arguments] { return list_servers(home_at(arguments->dir), arguments->format); });

    const Verb remove = add("remove", "takes a server out of the cluster", remove_verb);
    remove.add_option("name", arguments->name, "name of the server");
    remove.add_flag("--cancel", arguments->cancels, "keep the servers that are not out yet")
        .excludes({"name"});
    const Verb leave = add("leave", "takes this server out, and sets its data aside", leave_verb);
    const Verb uninstall = add("uninstall", "leaves, and removes the service", uninstall_verb);
    for (const Verb& verb : {leave, uninstall})
        verb.add_flag(
            "--alone", arguments->is_alone,
            "do not ask the other servers; they count this one until it is removed there");
    uninstall
        .add_flag("--end-cluster", arguments->is_last, "this is the last server; end the cluster")
        .excludes({"--alone"});
    for (const Verb& verb : {remove, leave, uninstall})
        verb.add_option("--timeout", arguments->timeout, "how long to watch").show_default();

    add("give-up", "goes on without a majority of the servers that is lost for good", give_up_verb)
        .add_option("names", arguments->names, "all servers that are lost")
        .required();
}

// A server that founds has the settings from its start, and one that joins was checked for them.
Result<Outcome> install_verb(const ServerArguments& arguments) {
    const bool was_a_server = has_server(directory_for_root(arguments.dir));
    Outcome outcome = QUORATE_TRY(install_server(arguments));
    if (!was_a_server || arguments.settings.empty()) return outcome;
    const Outcome set =
        QUORATE_TRY(apply_settings(arguments.dir, arguments.settings, arguments.timeout));
    outcome.has_changed |= set.has_changed;
    if (set.has_changed) outcome.message = set.message;
    return outcome;
}

void add_service_verbs(const Verb& server) {
    auto arguments = std::make_shared<ServerArguments>();
    arguments->dir = service_dir();
    const Verb install =
        server.add_verb("install", "founds or joins a cluster, and runs the server with systemd");
    add_start_options(install, *arguments);
    runs_change(install, [arguments] { return install_verb(*arguments); });

    const Verb unit = server.add_verb("unit", "prints the systemd unit that install writes");
    unit.add_option("--dir", arguments->dir, "directory of this server").show_default();
    unit.runs([arguments]() -> Result<void> {
        const std::filesystem::path program = installed_program();
        const std::filesystem::path dir = normal_path(arguments->dir);
        std::cout << unit_text(program, dir) << std::flush;
        for (const auto& path : {program, dir})
            if (const auto usable = check_service_can_use(path); !usable)
                warn(text_of(usable.error()));
        return {};
    });
}

}  // namespace

void add_server(const Verb& program) {
    auto arguments = std::make_shared<ServerArguments>();
    arguments->dir = default_dir();
    const Verb server =
        program.add_verb("server", "runs one server of a cluster on several machines");
    add_start_options(server, *arguments);
    server.add_option("--config-dir", arguments->options.config_dir,
                      "directory on another disk, where the server remembers how to join again");
    server.add_option("--hosts-file", arguments->hosts_file,
                      "file that etcd is to see as /etc/hosts; default: one in --dir");
    add_service_verbs(server);
    add_roster_verbs(server);
    server.runs_alone([arguments] { return serve(*arguments); });
    add_verbs_of_package(program);
}

}  // namespace quorate::cli
