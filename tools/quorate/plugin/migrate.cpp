// kubectl quorate migrate: runs the verbs of `quorate migrate` in pod 0, which keeps the migration
// as a server does. Only the source's password and certificates are read on this machine.
#include "adapters/base/stored_spelling.hpp"
#include "adapters/migration/source_files.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {
namespace {

struct PodMigrationArguments {
    CommonArguments target;
    migration::MigrationSource source;
    std::string token;
    std::string output = "text";
    Duration timeout = "10m";
};

Result<void> migrate_in_first_pod(const PodMigrationArguments& arguments, const std::string& verb) {
    const migration::MigrationSource& source = arguments.source;
    const bool opens_source = verb == "plan" || !source.place.empty();
    const std::string secrets =
        opens_source ? secrets_text(QUORATE_TRY(as_input(secrets_of(source)))) : "";
    Words words{"quorate", "migrate", verb};
    const auto add = [&words](const std::string& option, const std::string& value) {
        if (!value.empty()) words.push_back(option + "=" + value);
    };
    add("--approve", arguments.token);
    add("--user", source.user);
    add("--accept-loss", words_of(source.accepted_losses));
    if (arguments.output != "text") add("--output", arguments.output);
    if (verb == "apply" || verb == "abort")
        add("--timeout", in_stored_spelling(arguments.timeout.text));
    if (opens_source) words.emplace_back("--secrets-on-stdin");
    if (!source.place.empty()) words.push_back(source.place);
    const auto cluster = QUORATE_TRY(Cluster::find(arguments.target));
    return from_cluster(cluster.become(cluster.pod(Ordinal{0}), words, secrets));
}

void add_source_of_pod(const Verb& verb, migration::MigrationSource& source, const char* help) {
    verb.add_option("source", source.place, help);
    verb.add_option("--cert-dir", source.keys,
                    "a directory on this machine with the source's ca.crt, and client.crt and "
                    "client.key if it asks for them");
    verb.add_option("--etcd-user", source.user, "for an etcd source: a user with the role root");
    verb.add_option("--password-file", source.password_file,
                    "file on this machine with the password of that user, or of the database; "
                    "default for a database: PGPASSWORD or MYSQL_PWD");
}

}  // namespace

void add_migrate(const Verb& program) {
    auto arguments = std::make_shared<PodMigrationArguments>();
    const Verb migrate = program.add_verb(
        "migrate",
        "migrates the data of another store, which keeps serving until the final switch");
    const auto add = [&](const char* name, const char* help) {
        const Verb verb = migrate.add_verb(name, help);
        add_target_by_flag(verb, arguments->target);
        const auto act = [arguments, name] { return migrate_in_first_pod(*arguments, name); };
        constexpr std::string_view changing[] = {"apply", "abort", "finish"};
        if (std::ranges::count(changing, name) > 0)
            runs_change(verb, [act] { return as_change(act()); });
        else
            verb.runs(act);
        return verb;
    };
    const auto add_timeout = [&](const Verb& verb) {
        verb.add_option("--timeout", arguments->timeout, "how long to wait for each step")
            .show_default();
    };

    const Verb plan =
        add("plan", "shows what would be migrated, whether it fits, and how long it would take");
    add_source_of_pod(
        plan, arguments->source,
        "as the pods reach it: an etcd (http://ADDRESS or https://ADDRESS), or kine's "
        "database (postgres://USER@HOST/DATABASE or mysql://USER@HOST/DATABASE); "
        "default: the external store in the Helm values");
    add_accept_loss(plan, arguments->source.accepted_losses);
    add_output(plan, arguments->output);

    const Verb apply = add("apply", "has the cluster carry out the plan, and watches it");
    apply.add_option("--approve", arguments->token, "id of the plan to carry out").required();
    add_accept_loss(apply, arguments->source.accepted_losses);
    add_timeout(apply);

    add_output(add("status", "prints the progress of the migration"), arguments->output);
    add("explain", "prints each decision of the migration, with its rule");

    const Verb abort =
        add("abort", "cancels the migration; the old store accepts writes as before");
    abort.add_option("--approve", arguments->token, "id of the plan; needed after the switch");
    add_source_of_pod(abort, arguments->source,
                      "only makes this store accept writes again, for example when pod 0 has lost "
                      "its volume");
    add_timeout(abort);

    add("finish",
        "says that the old store is gone; pod 0 stops watching it, and deletes its credentials")
        .add_option("--approve", arguments->token, "id of the plan")
        .required();
}

}  // namespace quorate::cli::kubectl
