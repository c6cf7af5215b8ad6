#include "adapters/server/own_files.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/peers/token_uses.hpp"
#include "adapters/server/server.hpp"
#include "adapters/server/server_place.hpp"
#include "adapters/server/setup/client_env.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"

namespace quorate::servers {
namespace {

constexpr Span shared_files_deadline = seconds(10);

}  // namespace

OwnFiles::OwnFiles(machine::Layout layout, LocalServer local, Surroundings surroundings,
                   Replication& replication, Hooks hooks)
    : layout_(std::move(layout)),
      surroundings_(std::move(surroundings)),
      replication_(replication),
      hooks_(std::move(hooks)),
      local_(std::move(local)),
      tls_(has_own_tls(local_.options, kept_setup(layout_).value_or(machine::Setup()).tls)),
      adopted_(agent::read_adopted_members(layout_).value_or(std::vector<ReplicaAddress>())) {}

void OwnFiles::report(const Result<void>& followed) const {
    if (!followed) hooks_.warn(text_of(followed.error()));
}

// The shared state brings a lost CA back, and the agent reports what is wrong after that.
void OwnFiles::prepare() { report(follow_network()); }

// A new address of this machine is an input of the step, which calls this function again.
void OwnFiles::follow() {
    if (!present(layout_.server()) || std::exchange(is_following_, true)) return;
    report(follow_addresses());
    report(follow_endpoints());
    report(follow_state());
    is_following_ = false;
    const server::AgentStart start{local_.given_up_by, members_revision_};
    const auto& published = replication_.node().facts.published;
    if ((copied_ || published) && published != start) replication_.take(server::Published{start});
}

void OwnFiles::refresh() {
    if (surroundings_.shares_client_env)
        endpoints_.clear();  // another server may have written the file
    report(follow_network());
    report(follow_membership());
    report(replication_.keep_key_list());
}

// After a conflict or without a majority, a later call tries again.
void OwnFiles::complete_shared_files() {
    const consensus::SharedState* state = replication_.state();
    if (state == nullptr) return;
    if (completed_revision_ == state->files_revision) return close_token_use(*state);
    completed_revision_ = state->files_revision;
    const auto write = completed_files(*state, local_.options.tls_names);
    if (!write) return hooks_.warn(text_of(write.error()));
    if (!*write) return close_token_use(*state);
    replication_.submit(**write, shared_files_deadline,
                        [this](const auto& /*reply*/) { completed_revision_.reset(); });
}

void OwnFiles::close_token_use(const consensus::SharedState& state) {
    auto files = with_closed_token_use(state, local_.self.id);
    if (!files || std::exchange(is_closing_token_use_, true)) return;
    replication_.submit(consensus::WriteFiles{state.files_revision, std::move(*files)},
                        shared_files_deadline,
                        [this](const auto& /*reply*/) { is_closing_token_use_ = false; });
}

// The agent would issue the certificate too, but only within its period.
Result<void> OwnFiles::follow_network() {
    const Ordinal self = local_.self.replica;
    const std::string address = own_address(local_);
    if (const std::string* known = replication_.contacts().addresses().find(self);
        known == nullptr || *known != address)
        replication_.take(server::AddressLearned{self, address});
    const auto names = certificate_names(layout_, local_);
    if (names != certified_) QUORATE_TRY(ensure_certificates(layout_, local_));
    certified_ = names;
    return follow_addresses();
}

// Commands add and remove clients, and a tool that manages /etc may delete the file.
Result<void> OwnFiles::follow_membership() {
    auto clients = QUORATE_TRY(pki::named_clients(layout_.pki()));
    const std::string& config_dir = local_.options.config_dir;
    const bool is_kept = config_dir.empty() || present(membership_file(config_dir));
    if (clients == clients_ && is_kept) return {};
    QUORATE_TRY(remember_membership(layout_, local_));
    clients_ = std::move(clients);
    return {};
}

Result<void> OwnFiles::follow_addresses() {
    const server::Node& node = replication_.node();
    LocalServer now = local_;
    now.addresses = node.contacts.addresses();
    now.stands_alone = node.standing.stands_alone;
    now.given_up_by = node.standing.given_up_by;
    if (now == local_ && has_followed_) return {};
    if (!surroundings_.hosts_file.empty())
        QUORATE_TRY(write_hosts(surroundings_.hosts_file, now.addresses));
    QUORATE_TRY(write_local_server(layout_, now));
    local_ = std::move(now);
    has_followed_ = false;
    QUORATE_TRY(remember_membership(layout_, local_));
    has_followed_ = true;
    return {};
}

// Only the servers whose members vote and stay: a learner refuses the requests of clients.
Result<void> OwnFiles::follow_endpoints() {
    const consensus::ServerView view = replication_.view();
    if (local_.options.is_adopted) return follow_adopted_endpoints(view);
    // Of servers that share the file, the first one that runs writes it.
    const auto is_earlier = [&](Ordinal replica) { return replica < local_.self.replica; };
    if (surroundings_.shares_client_env && std::ranges::any_of(view.answering, is_earlier))
        return {};
    std::string urls;
    for (const Ordinal replica : view.acceptors)
        if (const std::string* address = view.addresses.find(replica);
            address != nullptr && view.state->desired.includes(replica))
            urls += (urls.empty() ? "" : ",") + url_of(*address, local_.options.port_base, tls_);
    if (urls.empty() || urls == endpoints_) return {};
    QUORATE_TRY(
        machine::write_own_client_env(layout_, tls_, urls, surroundings_.shares_client_env));
    endpoints_ = urls;
    return {};
}

Result<void> OwnFiles::follow_adopted_endpoints(const consensus::ServerView& view) {
    std::string urls;
    for (Ordinal replica{0}; replica.value < adopted_.size(); ++replica.value)
        if (const std::string& url = adopted_[replica.value].client_url;
            !url.empty() && (!view.state || view.state->desired.includes(replica)))
            urls += (urls.empty() ? "" : ",") + url;
    if (urls.empty() || urls == endpoints_) return {};
    const auto etcd = QUORATE_TRY(agent::read_owners_etcd(layout_));
    if (etcd) QUORATE_TRY(machine::write_client_env(layout_, etcd->keys().client, urls));
    endpoints_ = urls;
    return {};
}

Result<void> OwnFiles::follow_state() {
    const consensus::SharedState* known = replication_.state();
    if (known == nullptr || copied_ == *known) return {};
    consensus::SharedState state = *known;
    const auto before = std::exchange(copied_, std::nullopt);
    QUORATE_TRY(
        copy_shared_state(state, before ? &*before : nullptr, layout_, local_.options.etcd));
    if (!before || before->files != state.files) {
        // The agent starts also if these fail. Each refresh() tries them again.
        certified_.clear();
        has_followed_ = false;
        report(follow_network());
        const auto adopted = QUORATE_TRY(agent::read_adopted_members(layout_));
        if (std::exchange(adopted_, adopted) != adopted) ++members_revision_;
        hooks_.settings_changed();
    }
    copied_ = std::move(state);
    return {};
}

}  // namespace quorate::servers
