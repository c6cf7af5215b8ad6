#include "tools/quorate/restore/prepare.hpp"

#include <memory>

#include "adapters/places/pod/beginning.hpp"
#include "adapters/seed/restored_data.hpp"
#include "adapters/seed/restorer.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {
namespace {

struct PrepareArguments {
    std::string job;
    std::string config;
};

Result<void> run_preparation(const PrepareArguments& arguments) {
    const auto job = QUORATE_TRY(as_input(agent::parse_preparation_job(arguments.job)));
    const auto done = agent::prepare_data(job, [&](const agent::Staging& staging) {
        return pod::fetch_beginning(arguments.config, staging, job, warn);
    });
    if (done) return {};
    const bool is_final =
        done.error().kind == FailureKind::refused || done.error().cause == FailureCause::full_disk;
    return failure_of(is_final ? FailureCause::snapshot : FailureCause::other, done.error());
}

}  // namespace

void add_restore_prepare(const Verb& restore) {
    auto arguments = std::make_shared<PrepareArguments>();
    const Verb verb = restore.add_verb("prepare", "prepares the restored data; used by the agent");
    verb.add_option("--job", arguments->job, "what to prepare, as JSON").required();
    verb.add_option("--config", arguments->config, "in a pod: directory of the chart's ConfigMap");
    verb.runs([arguments] { return run_preparation(*arguments); });
}

}  // namespace quorate::cli
