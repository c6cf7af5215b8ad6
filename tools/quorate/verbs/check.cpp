// quorate check: finds what may become an outage, and only reads.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/checkup/cluster.hpp"
#include "adapters/checkup/survey.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/user/directory_owner.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct CheckArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    // Instead of the cluster.
    std::string endpoint;
    backup::EtcdAccess access;
    std::string data;
    std::string snapshot;
    std::string private_key;
};

Result<checkup::Checkup> check_data(const std::filesystem::path& named) {
    std::filesystem::path data = named;
    for (const char* below : {"etcd", "db/etcd", "server/db/etcd"})
        if (!present(data / "member") && present(named / below / "member")) data = named / below;
    // k0s and RKE2 give that folder to a user of etcd.
    QUORATE_TRY(become_directory_owner({"", std::nullopt, {data}}));
    DiskReport report;
    QUORATE_TRY(disk::examine_etcd(data, report));
    if (report.in_use) return refused("is in use by etcd; check it with --endpoint", data);
    if (report.shape == DiskShape::empty)
        return refused("has no data of etcd; give the directory that holds member/", data);
    checkup::Checkup result = checkup::judge(report, report.marked_as_removed);
    for (checkup::Finding& finding : result.findings)
        if (finding.check == "damage")
            finding.next_step +=
                ", or save what can be read: quorate backup create STORE --data " + as_word(data);
    return result;
}

Result<checkup::Checkup> check_snapshot(const CheckArguments& arguments, const Scratch& scratch) {
    const std::filesystem::path file = arguments.snapshot;
    std::error_code error;
    if (!std::filesystem::is_regular_file(file, error))
        return refused("is no file; check the path", file);
    QUORATE_TRY(make_directory(scratch.path()));
    const auto unpacked = revisions::unpack_backup(file, scratch / "db",
                                                   {scratch / "unpacked", arguments.private_key});
    std::optional<Failure> fault;
    if (!unpacked)
        fault = unpacked.error();
    else if (const auto db = disk::read_db(scratch / "db"); !db)
        fault = db.error();
    if (!fault) return checkup::Checkup{};
    // A file that was not unpacked for lack of a key, or for its format or size, may be sound.
    if (fault->kind != FailureKind::refused || fault->cause == FailureCause::needs_key ||
        fault->cause == FailureCause::input)
        return std::unexpected(*fault);
    return checkup::Checkup{
        {{"snapshot", file.string() + ": " + fault->what, "take a new snapshot, and check it"}},
        {}};
}

Result<checkup::Checkup> check_subject(const CheckArguments& arguments) {
    if (!arguments.data.empty()) return check_data(arguments.data);
    std::error_code error;  // the first use names the cause
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "check"));
    if (!arguments.snapshot.empty()) return check_snapshot(arguments, scratch);
    const auto etcd =
        QUORATE_TRY(checkup::survey(arguments.endpoint, arguments.access, scratch.path()));
    return checkup::judge(etcd);
}

Result<void> print_checkup(const CheckArguments& arguments, const checkup::Checkup& result) {
    if (!printed(arguments.format, {{"findings", findings_json(result.findings)},
                                    {"unchecked", findings_json(result.unchecked)}})) {
        for (const auto& [check, evidence, next_step] : result.findings)
            std::cout << check << ": " << with_names(evidence) << "\n  next step: " << next_step
                      << "\n";
        for (const auto& [check, evidence, next_step] : result.unchecked)
            std::cout << "not checked: " << check << ": " << with_names(evidence) << "; "
                      << next_step << "\n";
        std::cout << "findings: " << result.findings.size()
                  << "; not checked: " << result.unchecked.size() << std::endl;
    }
    if (result.findings.empty()) return {};
    return already_printed(FailureCause::findings);
}

Result<void> check_cluster(const CheckArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto status = QUORATE_TRY(status_with_evidence(*target));
    if (std::ranges::none_of(status.members, [](const auto& one) { return bool(one.agent); }))
        return failure_of(FailureCause::unreachable,
                          "no agent answers; see " + target->command("status"));
    checkup::Checkup result = checkup::judge(status);
    for (const checkup::Finding& finding : unrenewed_clients(*target))
        result.findings.push_back(finding);
    return print_checkup(arguments, result);
}

// A cluster whose state is unknown counts: none of its pods may run.
Result<void> check_fleet(const CheckArguments& arguments) {
    const OutputFormat with_next_steps{arguments.format.name, true};
    if (QUORATE_TRY(arguments.locator->print_fleet(with_next_steps))) return {};
    return already_printed(FailureCause::findings);
}

Result<void> run_check(CheckArguments arguments) {
    if (arguments.locator->names_fleet()) return check_fleet(arguments);
    if (arguments.data.empty() && arguments.snapshot.empty())
        QUORATE_TRY(default_to_distribution(arguments.locator->directory(), arguments.endpoint,
                                            arguments.access));
    if (arguments.endpoint.empty() && arguments.data.empty() && arguments.snapshot.empty())
        return check_cluster(arguments);
    for (const std::string& path : {arguments.data, arguments.snapshot, arguments.private_key})
        if (!path.empty() && !present(path))
            return bad_input(path + ": does not exist; check the path");
    return print_checkup(arguments, QUORATE_TRY(from_cluster(check_subject(arguments))));
}

Verb add_check_verb(const Verb& program, const std::shared_ptr<CheckArguments>& arguments) {
    const Verb verb = program.add_verb("check", "finds what may become an outage");
    arguments->locator->add_options(verb);
    arguments->add_format(verb);
    arguments->locator->add_fleet_options(verb, Formats::of_results);
    verb.runs([arguments] { return run_check(*arguments); });
    return verb;
}

}  // namespace

void add_check(const Verb& program, NewLocator new_locator) {
    add_check_verb(program, std::make_shared<CheckArguments>(new_locator));
}

void add_check_also_of_any_etcd(const Verb& program, NewLocator new_locator) {
    const auto arguments = std::make_shared<CheckArguments>(new_locator);
    const Verb verb = add_check_verb(program, arguments);
    add_endpoint(verb, arguments->endpoint, arguments->access);
    verb.add_option("--data", arguments->data, "data directory of a stopped member")
        .instead_of_dir()
        .excludes({"--endpoint"});
    verb.add_option("--snapshot-file", arguments->snapshot, "snapshot file, or an archive with one")
        .instead_of_dir()
        .excludes({"--endpoint", "--data"});
    verb.add_option("--identity", arguments->private_key, identity_help).needs("--snapshot-file");
}

}  // namespace quorate::cli
