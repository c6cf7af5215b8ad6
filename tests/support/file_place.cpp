#include "tests/support/file_place.hpp"

#include <sstream>

#include "adapters/clock/clock.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/file_watch.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/starting_config.hpp"
#include "core/base/limits.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::test {
namespace {

struct FileLease {
    Fence fence;
    Ordinal holder = no_replica;
    Instant ends;  // since boot
};

FileLease read_lease(const machine::Layout& layout) {
    FileLease lease;
    std::istringstream(text_of(layout.cluster() / "lease")) >> lease.fence.value >>
        lease.holder.value >> lease.ends.us;
    return lease;
}

Result<void> write_lease(const machine::Layout& layout, const FileLease& lease) {
    std::ostringstream text;
    text << lease.fence.value << " " << lease.holder.value << " " << lease.ends.us;
    return replace_file(layout.cluster() / "lease", text.str());
}

}  // namespace

Result<std::optional<Desired>> FileStore::desired() {
    return machine::read_desired(layout_.desired());
}

Result<std::optional<ClusterRecord>> FileStore::record() {
    return machine::read_record(layout_.record());
}

Result<Swapped> FileStore::swap(const WriteRecord& write) {
    const auto alone = QUORATE_TRY(machine::FileLock::wait(layout_.cluster()));
    const auto now = QUORATE_TRY(record());
    const bool is_overtaken = write.fence.value != 0 && write.fence < read_lease(layout_).fence;
    if (is_overtaken || write.expected != (now ? now->revision : RecordRevision{}))
        return Swapped{true, now};
    const std::string text = QUORATE_TRY(machine::Seal().close(write.record));
    QUORATE_TRY(replace_file(layout_.record(), text));
    return Swapped{false, write.record};
}

Result<Fence> FileStore::acquire(Span ttl) {
    const auto alone = QUORATE_TRY(machine::FileLock::wait(layout_.cluster()));
    if (holder().value_or(self_) != self_) return refused("another agent holds the lease", "");
    const Fence fence{read_lease(layout_).fence.value + 1};
    QUORATE_TRY(write_lease(layout_, {fence, self_, clock::since_boot() + ttl}));
    return fence;
}

Result<void> FileStore::renew(Fence fence, Span ttl) {
    const auto alone = QUORATE_TRY(machine::FileLock::wait(layout_.cluster()));
    if (const FileLease now = read_lease(layout_); now.fence != fence || now.holder != self_)
        return refused("another agent has taken the lease", "");
    return write_lease(layout_, {fence, self_, clock::since_boot() + ttl});
}

Result<void> FileStore::release(Fence fence) {
    const auto alone = QUORATE_TRY(machine::FileLock::wait(layout_.cluster()));
    if (const FileLease now = read_lease(layout_); now.fence != fence || now.holder != self_)
        return {};
    return write_lease(layout_, {fence, no_replica, {}});
}

Result<bool> FileStore::holds(Fence fence, Span margin) {
    const FileLease now = read_lease(layout_);
    return now.fence == fence && now.holder == self_ && clock::since_boot() + margin < now.ends;
}

std::optional<Ordinal> FileStore::holder() {
    const FileLease now = read_lease(layout_);
    return clock::since_boot() < now.ends ? std::optional(now.holder) : std::nullopt;
}

agent::AgentConfig config_on_loopback(const machine::Layout& layout, Ordinal self,
                                      std::uint16_t port_base) {
    agent::AgentConfig config = agent::config_with({});
    config.self = self;
    config.paths = machine::paths_of(layout, self);
    config.tls = false;
    agent::Network& network = config.network;
    const servers::Ports ports(port_base);
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const std::string host = servers::loopback_address(replica);
        network.members.push_back({"quorate-" + std::to_string(replica.value),
                                   servers::url_of(host, ports.peer, false),
                                   servers::url_of(host, ports.client, false)});
        network.agents.push_back({host, ports.reports});
    }
    network.own_client_url = network.listen_client_url = network.members[self.value].client_url;
    network.own_peer_url = network.listen_peer_url = network.members[self.value].peer_url;
    network.agent = network.agents[self.value];
    network.pages = with_port(network.agent.host, ports.pages);
    return config;
}

std::unique_ptr<StoreWatch> FilePlace::watch(Loop& loop) const {
    return std::make_unique<machine::FileWatch>(loop, layout_);
}

Result<StopTerms> FilePlace::stop_terms() {
    return StopTerms{StopTiming::now, QUORATE_TRY(store_->desired())};
}

}  // namespace quorate::test
