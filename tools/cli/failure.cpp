#include "tools/cli/failure.hpp"

#include <unistd.h>

#include <iostream>

#include "adapters/base/exit_code.hpp"
#include "adapters/log/priority.hpp"
#include "tools/cli/health.hpp"
#include "tools/cli/replica_names.hpp"

namespace quorate::cli {
namespace {

Exit exit_of(FailureCause cause) {
    switch (cause) {
        case FailureCause::input:
        case FailureCause::needs_key:
            return Exit::usage;
        case FailureCause::unreachable:
            return Exit::unreachable;
        case FailureCause::timed_out:
            return Exit::timed_out;
        case FailureCause::refusal:
        case FailureCause::needs_consent:
        case FailureCause::too_early:
        case FailureCause::no_survivor:
            return Exit::refused;
        case FailureCause::journal:
            return Exit::journal;
        case FailureCause::snapshot:
            return Exit::snapshot;
        case FailureCause::cancelled:
            return Exit::cancelled;
        case FailureCause::findings:
            return Exit::findings;
        case FailureCause::other:
        case FailureCause::full_disk:
        case FailureCause::volume:
        case FailureCause::too_large:
        case FailureCause::unsupported:
            break;
    }
    return Exit::failed;
}

}  // namespace

int exit_code_of(FailureCause cause) { return static_cast<int>(exit_of(cause)); }

// These differ from the codes of all failures, and from those of the simulator.
int exit_code_of(ClusterHealth health) {
    constexpr int degraded = 20;
    constexpr int down = 21;
    if (health == ClusterHealth::healthy) return static_cast<int>(Exit::ok);
    return health == ClusterHealth::degraded ? degraded : down;
}

FailureCause cause_of_exit_code(int code) {
    using enum FailureCause;
    for (const FailureCause cause :
         {input, unreachable, timed_out, refusal, journal, snapshot, cancelled, findings})
        if (exit_code_of(cause) == code) return cause;
    return other;
}

int conclude(const Result<int>& status) {
    return status ? *status : exit_code_of(printed_now(status.error()).error().cause);
}

int conclude(const Result<void>& done) {
    return done ? 0 : conclude(Result<int>(std::unexpected(done.error())));
}

void warn(const std::string& line) {
    std::cerr << log::prefix_of(log::Priority::warning, STDERR_FILENO) +
                     "quorate: warning: " + with_names(without_line_ends(line)) + "\n"
              << std::flush;
}

std::unexpected<Failure> from_cluster(Failure failure) {
    return std::unexpected(from_cluster(Result<void>(std::unexpected(std::move(failure)))).error());
}

std::unexpected<Failure> printed_now(const Failure& failure) {
    if (const std::string line = text_of(failure); !line.empty())
        std::cerr << log::prefix_of(log::Priority::error, STDERR_FILENO)
                  << "quorate: " << with_names(line) << std::endl;
    return already_printed(failure.cause);
}

}  // namespace quorate::cli
