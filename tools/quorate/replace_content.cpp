#include "tools/quorate/replace_content.hpp"

#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/places/machine/desired.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/supervisor.hpp"

namespace quorate::cli {

Result<void> set_replicas(const machine::Layout& layout, std::uint32_t replicas) {
    const auto desired = machine::read_desired(layout.desired());
    if (!desired) return tl::unexpected(desired.error());
    Desired next = desired->value_or(Desired{});
    next.replicas = replicas;
    return machine::write_desired(layout.desired(), next);
}

namespace {

// Returns the number of replicas that the cluster had before.
Result<std::uint32_t> pause(const machine::Layout& layout, const Replacement& replacement) {
    const auto desired = machine::read_desired(layout.desired());
    if (!desired) return tl::unexpected(desired.error());
    std::uint32_t replicas = replacement.replicas;
    if (*desired && (*desired)->replicas != 0) replicas = (*desired)->replicas;
    if (auto kept = replacement.remember(replicas); !kept) return tl::unexpected(kept.error());
    if (auto written = set_replicas(layout, 0); !written) return tl::unexpected(written.error());
    return replicas;
}

}  // namespace

Exit replace_content(const machine::Layout& layout, RestoredVolume& volume,
                     const Replacement& replacement) {
    const bool runs = running_up(layout).has_value();
    std::cout << "pausing the cluster" << std::endl;
    const auto replicas = pause(layout, replacement);
    if (!replicas) return fail(Exit::failed, replicas.error());
    if (runs) {
        if (const Exit stopped = await(layout, {"paused", 0}, replacement.timeout);
            stopped != Exit::ok)
            return stopped;
    } else if (auto ended = end_leftovers(layout); !ended) {
        return fail(Exit::failed, ended.error());
    }
    if (auto put = volume.put_in_place(replacement.why); !put) {
        if (!present(layout.cluster() / "from-snapshot"))
            (void)set_replicas(layout, *replicas);  // today's data is still in place
        return fail(Exit::failed, put.error());
    }
    if (auto ended = set_replicas(layout, *replicas); !ended)
        return fail(Exit::failed, ended.error());
    replacement.in_place();
    if (!runs) return Exit::ok;
    std::cout << "the data is in place; starting all replicas" << std::endl;
    return await(layout, {"steady", *replicas}, replacement.timeout);
}

}  // namespace quorate::cli
