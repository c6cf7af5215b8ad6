#include "tools/quorate/server/start.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

#include "adapters/base/own_program.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/formats/conversion/config_directory.hpp"
#include "adapters/formats/conversion/server_directory.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/former_identity.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/server.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/commit.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/server/replacement.hpp"
#include "tools/quorate/systemd/service.hpp"

namespace quorate::cli {
namespace {

using servers::StartOutcome;

void print_now(const std::string& line) { std::cout << line << std::endl; }

Result<void> check_address_option(const char* option, std::string& value) {
    if (value.empty() || value == "none") return {};
    const auto address = servers::as_address(value);
    if (!address) return refused("is not an IPv4 or IPv6 address of one machine", option + value);
    value = *address;
    return {};
}

// The port of a door says where all ports begin.
Result<servers::ServerOptions> checked_options(const ServerArguments& arguments) {
    servers::ServerOptions options = arguments.options;
    QUORATE_TRY(check_address_option("--bind ", options.bind));
    QUORATE_TRY(check_address_option("--advertise ", options.advertise));
    for (std::string& name : options.tls_names) {
        name = servers::as_address(name).value_or(name);
        if (!servers::as_address(name) && !consensus::is_server_name(name))
            return refused("is neither a host name nor an address", "--tls-san " + name);
    }
    if (!options.site.empty()) {
        const auto site = agent::site_named(options.site);
        if (!site)
            return refused(std::string("is not ") + agent::form_of_site_names,
                           "--site " + shortened(options.site));
        options.site = *site;
    }
    options.port_base = static_cast<std::uint16_t>(arguments.port_base);
    const std::uint16_t offset = servers::Ports(0).door;
    for (std::string& named : options.doors) {
        const servers::Ports usual(options.port_base == 0 ? servers::default_port_base
                                                          : options.port_base);
        const servers::DoorUrl door = QUORATE_TRY(servers::parse_door(named, usual.door));
        if (options.port_base == 0 && (door.port == usual.client || door.port == usual.peer))
            return refused("that is a port of etcd; servers join at " + std::to_string(usual.door),
                           "--server " + named);
        if (options.port_base == 0)
            options.port_base = static_cast<std::uint16_t>(door.port - offset);
        named = servers::url_of(door.host, door.port);
    }
    if (!options.config_dir.empty()) options.config_dir = normal_path(options.config_dir);
    return options;
}

Result<std::optional<servers::Token>> given_token(const ServerArguments& arguments) {
    if (!arguments.token_file.empty()) {
        const std::string text = QUORATE_TRY(read_password(arguments.token_file));
        return QUORATE_TRY(servers::parse_token(text, arguments.token_file));
    }
    if (arguments.token.empty()) return std::nullopt;
    return QUORATE_TRY(servers::parse_token(arguments.token, "--token"));
}

Result<Source> source_of_first_data(const ServerArguments& arguments,
                                    std::filesystem::path workplace) {
    Source source = arguments.from;
    source.moment = QUORATE_TRY(moment_of(arguments.moment));
    while (!present(workplace))
        workplace = workplace.parent_path();
    source.workplace = workplace;
    return source;
}

Result<void> stage_first_data(const ServerArguments& arguments,
                              const std::optional<agent::FormerIdentity>& former,
                              const machine::Layout& layout) {
    QUORATE_TRY(stage_former_store(arguments, layout));
    if (arguments.from.place.empty()) return {};
    const Source source = QUORATE_TRY(source_of_first_data(arguments, layout.root()));
    const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
    print_now("starting with the data from " +
              QUORATE_TRY(stage_beginning(layout, setup, source, warn)));
    if (former) {
        print_now(identity_in_words(*former));
        print_now("the backup is off, and has a new signing key; see quorate backup enable");
        return {};
    }
    print_now(
        "a snapshot has no settings, such as the quota, the release of etcd or the backup; see "
        "quorate set, quorate upgrade and quorate backup enable");
    print_now("the CA is new, so every client needs new certificates; see quorate client add");
    return {};
}

Result<StartOutcome> found_or_join(ServerArguments arguments, Span patience) {
    const machine::Layout layout = home_at(arguments.dir);
    if (formats::up_needs_conversion(layout.home())) QUORATE_TRY(must_be_converted(layout));
    // Only `up` starts its servers, and it names the directory of one.
    if (layout.is_of_up() &&
        (layout.root() != normal_path(arguments.dir) || !has_server(layout) || !running_up(layout)))
        return refused("is the directory of quorate up; start it with " + start_command(layout) +
                           ", or choose another with --dir",
                       layout.home());
    QUORATE_TRY(settle_former_store(arguments, layout));
    arguments.options.etcd = QUORATE_TRY(etcd_for_former_store(arguments, layout));
    std::optional<agent::FormerIdentity> former;
    const auto former_identity = [&]() -> Result<std::optional<pki::ClusterIdentity>> {
        if (arguments.from.private_key.empty()) return std::nullopt;
        const Source source = QUORATE_TRY(source_of_first_data(arguments, layout.root()));
        former = QUORATE_TRY(fetch_identity(source));
        return former ? std::optional(former->identity) : std::nullopt;
    };
    const servers::ServerStart start{
        QUORATE_TRY(checked_options(arguments)),
        arguments.settings,
        QUORATE_TRY(given_token(arguments)),
        arguments.founds,
        arguments.starts_over,
        patience,
        std::bind_front(stage_first_data, std::cref(arguments), std::cref(former)),
        arguments.new_member,
        arguments.check_members,
        former_identity,
        machine::backup_after_restore(arguments.from.place, arguments.from.private_key)};
    const StartOutcome outcome = QUORATE_TRY(become_server(layout, start, print_now));
    if (outcome != StartOutcome::was_a_server) QUORATE_TRY(settle_former_store(arguments, layout));
    if (outcome != StartOutcome::founded && !arguments.from.place.empty())
        print_now("the cluster exists already, so this machine has not read " +
                  arguments.from.place +
                  "; to replace the cluster's data, see quorate restore plan");
    return outcome;
}

// The next program has no token in its arguments, and no option that founds.
Result<void> run_again(const ServerArguments& arguments, const std::filesystem::path& program) {
    std::vector<std::string> words{"quorate", "server", "--dir", normal_path(arguments.dir)};
    if (!arguments.hosts_file.empty())
        words.insert(words.end(), {"--hosts-file", arguments.hosts_file});
    if (!arguments.options.config_dir.empty())
        words.insert(words.end(), {"--config-dir", arguments.options.config_dir});
    if (arguments.adopted) words = arguments.own_words;
    std::vector<char*> pointers;
    for (std::string& word : words)
        pointers.push_back(word.data());
    pointers.push_back(nullptr);
    ::execv(program.c_str(), pointers.data());
    return failed("run", errno, program);
}

Result<servers::ServerEnd> convert_and_run(const ServerArguments& arguments,
                                           const machine::Layout& layout,
                                           const std::filesystem::path& hosts_file) {
    if (formats::server_needs_conversion(layout)) {
        const auto end =
            QUORATE_TRY(formats::convert_server(layout, {arguments.timeout, print_now}));
        if (end == servers::ServerEnd::stopped) QUORATE_TRY(servers::end_leftovers(layout));
        if (end) return *end;
    }
    formats::note_current_format(formats::server_number_file(layout),
                                 formats::server_directory.number);
    const servers::Surroundings of_up{.pause_file = layout.paused(), .shares_client_env = true};
    return servers::run_server(layout,
                               layout.is_of_up() ? of_up : servers::Surroundings{hosts_file},
                               release(), print_now);
}

Result<void> run_until_stopped(const ServerArguments& arguments,
                               const std::filesystem::path& hosts_file) {
    const machine::Layout layout = home_at(arguments.dir);
    const std::filesystem::path program = installed_program();
    const auto lock = QUORATE_TRY(machine::take_with_pid(layout.run_lock()));
    use_reserve(reserve_in(layout.root()));
    release_room(reserve_in(layout.root()));
    if (arguments.adopted) QUORATE_TRY(servers::prepare_adopted_volume(layout, *arguments.adopted));
    if (!hosts_file.empty()) QUORATE_TRY(servers::use_as_hosts_file(hosts_file));

    const auto end = QUORATE_TRY(convert_and_run(arguments, layout, hosts_file));
    if (end == servers::ServerEnd::reload) {
        print_now("reloading " + program.string() + "; etcd keeps running");
        return run_again(arguments, program);
    }
    if (end == servers::ServerEnd::stopped) return {};
    const auto folder = QUORATE_TRY(servers::set_server_aside(layout, lock));
    print_now("this server was removed from its cluster; its data is in " +
              (arguments.adopted ? arguments.adopted->data_directory() : folder).string());
    return {};
}

// Empty: the members are known by their addresses, or by the names that their owner gave them.
std::filesystem::path hosts_file_of(const ServerArguments& arguments,
                                    const machine::Layout& layout) {
    if (arguments.adopted || layout.is_of_up()) return {};
    return arguments.hosts_file.empty() ? servers::own_hosts_file(layout)
                                        : normal_path(arguments.hosts_file);
}

Result<void> check_start(const machine::Layout& layout, const std::filesystem::path& hosts_file) {
    QUORATE_TRY(must_not_be_adopted(layout));
    return hosts_file.empty() ? Result<void>() : servers::check_hosts_file_can_be_used(hosts_file);
}

// A server that has lost its directory remembers outside of it how to join again.
Result<void> check_is_adopted(const machine::Layout& layout) {
    const auto former = QUORATE_TRY(servers::read_membership(service_config_dir));
    if (present(layout.adopted_members()) || (former && former->options.is_adopted)) return {};
    return refused("belongs to no adopted cluster; run quorate adopt undo --force", layout.root());
}

// What a machine with the same package needs to run the release of etcd that this server runs.
std::string etcd_option_of(const machine::Layout& layout, const servers::LocalServer& server) {
    const auto setup = machine::kept_setup(layout);
    const auto own = process::find_etcd(setup ? setup->etcd.string() : server.options.etcd);
    const std::vector<process::EtcdBinary> bundled = process::bundled_etcds();
    for (std::size_t i = 1; own && i < bundled.size(); ++i)
        if (minor_of(bundled[i].version) == minor_of(own->version))
            return " --etcd " + minor_text(own->version);
    return "";
}

// Two commands in the same second would print the same token, and its machines would have to share
// it. So each end is taken by a directory of that name. A full disk goes without one.
Instant unused_token_end(const machine::Layout& layout, Span valid_for) {
    const std::filesystem::path folder = layout.cluster() / "token-ends";
    const std::int64_t now_s = clock::wall().us / seconds(1).us;
    std::error_code ignored;
    for (const std::string& name : names_in(folder).value_or(std::vector<std::string>()))
        if (std::strtoll(name.c_str(), nullptr, 10) < now_s)
            std::filesystem::remove(folder / name, ignored);
    ::mkdir(folder.c_str(), S_IRWXU);
    std::int64_t end_s = now_s + valid_for.us / seconds(1).us;
    while (::mkdir((folder / std::to_string(end_s)).c_str(), S_IRWXU) != 0 && errno == EEXIST)
        ++end_s;
    return Instant{} + seconds(end_s);
}

// A new node gets all for its member with the shared state. Returns the release that it must run.
Result<Version> share_member_template(const machine::Layout& layout,
                                      const agent::OwnersEtcd& etcd) {
    const auto own = QUORATE_TRY(with_cause(FailureCause::refusal, kubeadm::own_template(etcd)));
    const auto share = [&](machine::SharedConfig& config, const auto&) {
        if (!config.kubeadm) config.kubeadm.emplace();
        config.kubeadm->member = own;
        return Result<void>();
    };
    QUORATE_TRY(
        from_cluster(servers::change_shared_config(servers::through_server(layout), share)));
    const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
    return QUORATE_TRY(process::find_etcd(setup.etcd)).version;
}

}  // namespace

void add_start_options(const Verb& verb, ServerArguments& arguments) {
    servers::ServerOptions& options = arguments.options;
    verb.add_flag("--cluster-init", arguments.founds,
                  "found a new cluster, unless this machine or one of --server knows of one");
    verb.add_list(
        "--server", [&options](const std::string& door) { options.doors.push_back(door); },
        "other servers, as https://HOST:2382; with --cluster-init, the first of them founds");
    verb.add_option("--token", arguments.token, "token that quorate token create has printed");
    verb.add_option("--token-file", arguments.token_file,
                    "file with a token; for a new cluster, its long-lived one")
        .excludes({"--token"});
    verb.add_option("--name", options.name, "name of this server; default: the host name");
    verb.add_option("--site", options.site,
                    "data centre of this server, such as north; none: it has no site, the default");
    verb.add_option("--dir", arguments.dir, "directory for the data of this server").show_default();
    verb.add_option("--bind", options.bind, "the one address to listen on; none: all, the default");
    verb.add_option("--advertise", options.advertise,
                    "address at which others reach this server; none: the one that they see");
    verb.add_list(
        "--tls-san", [&options](const std::string& name) { options.tls_names.push_back(name); },
        "further names for the certificates of all servers");
    verb.add_option("--port-base", arguments.port_base,
                    "first of five ports, the same on all servers; default: 2379")
        .in_range(1U, 65'531U);
    verb.add_option("--etcd", options.etcd,
                    "etcd binary, or a bundled release such as 3.7; default: the bundled 3.6, or "
                    "else etcd from PATH");
    verb.add_option("--set", arguments.settings,
                    "a setting of the cluster as KEY=VALUE; repeatable; a server that joins "
                    "inherits them; a repeated install changes them")
        .one_value_each_time();
    verb.add_option("--datastore-endpoint", arguments.datastore,
                    "the stopped store that the cluster replaces: kine's sqlite://PATH, or the "
                    "data directory of k3s or RKE2");
    verb.add_option("--replaces", arguments.replaces,
                    "how much of that store the first server has copied, as it has printed it")
        .needs("--datastore-endpoint")
        .needs("--server")
        .excludes({"--cluster-init"});
    verb.add_option("--from", arguments.from.place,
                    "found the cluster with the data of this snapshot store or snapshot file")
        .needs("--cluster-init")
        .excludes({"--datastore-endpoint"});
    verb.add_option("--snapshot", arguments.from.name, "snapshot in the store; default: the newest")
        .needs("--from");
    add_accept_loss(verb, arguments.from.accepted_losses).needs("--from");
    add_source_options(verb, arguments.from, arguments.moment, "--from");
    verb.add_flag("--start-over", arguments.starts_over,
                  "use this machine again although its server was removed");
    verb.add_option("--timeout", arguments.timeout, "how long to wait for the other servers")
        .show_default();
}

Result<StartOutcome> start_server(const ServerArguments& arguments) {
    ::signal(SIGPIPE, SIG_IGN);  // OpenSSL may write to a connection that is closed
    return with_cause_by_kind(FailureCause::input, FailureCause::unreachable,
                              found_or_join(arguments, arguments.timeout));
}

Result<void> serve(ServerArguments arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (const auto pid = running_server(layout))
        return bad_input(layout.root().string() + ": is in use by process " + std::to_string(*pid) +
                         "; stop that first");
    QUORATE_TRY(must_own(layout));
    if (formats::server_needs_conversion(layout))
        QUORATE_TRY(formats::check_server_conversion(layout));
    std::string& config_dir = arguments.options.config_dir;
    QUORATE_TRY(formats::refuse_newer_config(config_dir));
    config_dir = QUORATE_TRY(formats::convert_config_of_service(config_dir));
    const std::filesystem::path hosts_file = hosts_file_of(arguments, layout);
    QUORATE_TRY(
        as_input(arguments.adopted ? check_is_adopted(layout) : check_start(layout, hosts_file)));

    const auto outcome = QUORATE_TRY(start_server(arguments));
    if (outcome == StartOutcome::was_a_server && (arguments.founds || !arguments.settings.empty()))
        print_now(
            "this machine is a server already, so it founds nothing, and takes its settings "
            "from its cluster");
    if (outcome == StartOutcome::founded) {
        print_now("founded the cluster " + cluster_name(layout));
        if (arguments.options.doors.empty())
            if (auto invited =
                    print_invitation(layout, {}, QUORATE_TRY(options_for_other_members(arguments)));
                !invited)
                warn(text_of(invited.error()));
    }
    if (outcome == StartOutcome::joined) print_now("joins the cluster " + cluster_name(layout));
    if (outcome != StartOutcome::was_a_server || !arguments.token.empty())
        return run_again(arguments, installed_program());
    return run_until_stopped(arguments, hosts_file);
}

Result<servers::Token> join_token_of(const machine::Layout& layout, const Invitation& invitation) {
    if (read_file(layout.token()).value_or(std::nullopt) == "")
        return failure_of(
            FailureCause::refusal,
            "no machine can join until a lock-out has replaced the token; see quorate status");
    const std::string long_lived = QUORATE_TRY(read_password(layout.token()));
    const servers::LocalServer server = QUORATE_TRY(servers::read_local_server(layout));
    return servers::short_lived_token(
        long_lived, cluster_name(layout),
        {unused_token_end(layout, invitation.valid_for), invitation.machines, server.self.replica});
}

Result<servers::Token> print_invitation(const machine::Layout& layout, const Invitation& invitation,
                                        const std::string& options) {
    const servers::LocalServer server = QUORATE_TRY(servers::read_local_server(layout));
    const servers::Token token = QUORATE_TRY(join_token_of(layout, invitation));
    const std::string limit = "The token admits " + std::to_string(invitation.machines) +
                              (invitation.machines == 1 ? " machine" : " machines") +
                              "; quorate token create prints another.\n";
    const std::string door = as_word(servers::url_of(
        servers::own_address(server), servers::Ports(server.options.port_base).door));
    if (server.options.is_adopted) {
        const auto accepted = servers::accepted_proposal(layout);
        if (accepted && is_adopting(accepted->state.record)) {
            std::cout
                << limit
                << "To adopt another member, add this to quorate adopt apply on its machine before "
                << utc_text(token.ends) << ":\n  --token " << token.text << std::endl;
            return token;
        }
        const auto etcd = QUORATE_TRY(agent::read_owners_etcd(layout));
        std::vector<std::string> words;
        if (etcd) words = access_words(etcd->start().access);
        const bool is_node = etcd && kubeadm::replaces_static_pod(etcd->start());
        const std::string which =
            is_node ? "--etcd " + minor_text(QUORATE_TRY(share_member_template(layout, *etcd)))
                    : "--unit " + (etcd ? etcd->start().unit : "UNIT");
        std::cout
            << limit
            << (is_node ? "To add a control-plane node, run this on it ahead of kubeadm join, and "
                          "before "
                        : "To add a new member, give its machine a unit for etcd, and run before ")
            << utc_text(token.ends) << ":\n  sudo quorate adopt add " << which << " --server "
            << door << " --token " << token.text;
        // The copy of the password is on this machine only.
        if (etcd && etcd->keys().login) words.back() = "FILE";
        for (const std::string& word : words)
            std::cout << " " << as_word(word);
        std::cout << std::endl;
        return token;
    }
    std::cout << limit << "To add a server, run this on it before " << utc_text(token.ends)
              << ":\n  "
              << (is_installed(layout) ? "sudo quorate server install" : "quorate server")
              << " --server " << door << " --token " << token.text << etcd_option_of(layout, server)
              << options << std::endl;
    return token;
}

std::filesystem::path installed_program() {
    std::error_code none;
    return std::filesystem::canonical(own_program(), none);
}

}  // namespace quorate::cli
