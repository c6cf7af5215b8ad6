#include "tools/quorate/restore/prepare.hpp"

#include <memory>

#include "adapters/base/full_disk.hpp"
#include "adapters/places/pod/beginning.hpp"
#include "adapters/seed/restored_data.hpp"
#include "adapters/seed/restorer.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {
namespace {

static_assert(static_cast<int>(Exit::snapshot) == agent::status_of_unusable_source);

struct PrepareArguments {
    std::string job;
    std::string config;
};

Exit run_preparation(const PrepareArguments& arguments) {
    const auto job = agent::parse_preparation_job(arguments.job);
    if (!job) return fail(Exit::usage, job.error());
    const auto done = agent::prepare_data(*job, [&](const agent::Staging& staging) {
        return pod::fetch_beginning(arguments.config, staging, *job, warn);
    });
    if (done) return Exit::ok;
    const bool is_final = done.error().kind == FailureKind::refused || is_full_disk(done.error());
    return fail(is_final ? Exit::snapshot : Exit::failed, done.error());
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
