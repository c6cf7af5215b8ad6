#include "tools/quorate/restore/prepare.hpp"

#include <memory>

#include "adapters/base/full_disk.hpp"
#include "adapters/seed/restored_data.hpp"
#include "adapters/seed/restorer.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {
namespace {

static_assert(static_cast<int>(Exit::snapshot) == agent::status_of_unusable_source);

Exit run_preparation(const std::string& text) {
    const auto job = agent::parse_preparation_job(text);
    if (!job) return fail(Exit::usage, job.error());
    const auto done = agent::prepare_data(*job, [](const auto&, const auto&) -> Result<void> {
        return refused("names no store", "quorate.beginFrom");
    });
    if (done) return Exit::ok;
    const bool is_final = done.error().kind == FailureKind::refused || is_full_disk(done.error());
    return fail(is_final ? Exit::snapshot : Exit::failed, done.error());
}

}  // namespace

void add_restore_prepare(const Verb& restore) {
    auto job = std::make_shared<std::string>();
    const Verb verb = restore.add_verb("prepare", "prepares the restored data; used by the agent");
    verb.add_option("--job", *job, "what to prepare, as JSON").required();
    verb.runs([job] { return run_preparation(*job); });
}

}  // namespace quorate::cli
