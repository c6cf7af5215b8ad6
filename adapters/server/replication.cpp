#include "adapters/server/replication.hpp"

#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/journal/server_journal.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/server/peers/batches.hpp"
#include "core/base/limits.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

constexpr Span seek_deadline = seconds(1);

}  // namespace

// One thread for each other server, so that one which hangs delays no other, and one that seeks.
Replication::Replication(Loop& loop, machine::Layout layout, const LocalServer& local,
                         std::string release, Hooks hooks)
    : layout_(std::move(layout)),
      options_(local.options),
      release_(std::move(release)),
      hooks_(std::move(hooks)),
      cluster_(machine::cluster_name(layout_)),
      node_({local.self, local.addresses, local.stands_alone, local.given_up_by, random_number(),
             advertised_address(options_), options_.doors, kubeadm::epoch_of_control_plane()},
            clock::since_boot()),
      wake_timer_(loop),
      seek_timer_(loop),
      tasks_(loop, limits::replicas_max) {}

Result<void> Replication::start() {
    recall_others();
    QUORATE_TRY(load());
    seek();
    return {};
}

Result<void> Replication::load() {
    const Ordinal self = node_.facts.self.replica;
    auto acceptor = QUORATE_TRY(read_acceptor(layout_));
    if (!acceptor || acceptor->name.replica != self) {
        hooks_.warn(layout_.acceptor().string() +
                    " is missing or damaged; this server learns the state from the others");
        acceptor = {{self, consensus::AcceptorId{random_number()}}, {}, {}};
        QUORATE_TRY(write_acceptor(layout_, *acceptor));
    }
    QUORATE_TRY(write_key_list(layout_, *acceptor));
    take(server::AcceptorLoaded{std::move(*acceptor), random_number()});
    return {};
}

std::optional<server::CallAnswer> Replication::take(const server::Input& input) {
    server::Effects effects = step(node_, input, clock::since_boot());
    if (effects.must_sync) {
        const auto synced = write_acceptor(layout_, node_.participant->acceptor());
        effects =
            step(node_, server::Synced{synced ? "" : text_of(synced.error())}, clock::since_boot());
    }
    if (effects.entry) journal(std::move(*effects.entry));
    for (const std::string& warning : effects.warnings)
        hooks_.warn(warning);
    if (std::holds_alternative<server::SeekIsDue>(input)) {
        const auto seeks = std::ranges::partition(
            effects.sendings, [](const server::Sending& one) { return one.to.has_value(); });
        greet({seeks.begin(), seeks.end()});
    }
    for (const server::Sending& sending : effects.sendings)
        if (sending.to) send(sending);
    wake_timer_.set(node_.wake_at - clock::since_boot(), [this] { take(server::Woken{}); });

    std::optional<consensus::SharedState> now_known;
    if (state() != nullptr) {
        remember_others();
        if (!effects.ended.empty()) now_known = *state();
    }
    for (const server::Command command : effects.commands)
        hooks_.carry_out(command);
    hooks_.changed();
    for (consensus::RequestEnded& ended : effects.ended)
        requests_.extract(ended.id).mapped()({std::move(ended.outcome), now_known});
    if (effects.must_load)
        if (const auto loaded = load(); !loaded) take(server::Synced{text_of(loaded.error())});
    return std::move(effects.answer);
}

// A disk that takes no entry must not keep a server that was given up from stopping its etcd.
void Replication::journal(server::JournalEntry entry) {
    if (node_.facts.machine.directory == server::Directory::gone) return;
    entry.wall = clock::wall();
    entry.release = release_;
    const auto file = journal::server_journal_in(layout_.cluster());
    if (const auto appended = journal::append_server_entry(file, entry); !appended)
        hooks_.warn(text_of(appended.error()));
}

void Replication::submit(consensus::Change change, Span within, Ended ended) {
    ++last_request_.value;
    requests_[last_request_] = std::move(ended);
    take(server::Requested{{last_request_, std::move(change), clock::since_boot() + within}});
}

consensus::ServerView Replication::view(const consensus::ViewRequest& request) const {
    return view_of(node_, request, clock::since_boot());
}

Result<void> Replication::keep_key_list() {
    auto stamps = stamps_of({layout_.key_list()});
    if (!node_.participant || stamps == key_list_stamps_) return {};
    QUORATE_TRY(write_key_list(layout_, node_.participant->acceptor()));
    key_list_stamps_ = std::move(stamps);
    return {};
}

// The file goes when a person gives those servers up, and a tool that manages /etc may delete it.
void Replication::recall_others() {
    remembered_ = read_others(options_.config_dir, cluster_);
    server::OthersRecalled others;
    if (remembered_) others = {remembered_->growth, remembered_->addresses};
    if (others != node_.others) take(others);
    if (remembered_ && node_.participant && node_.participant->went_back())
        hooks_.warn(describe_awaited(*remembered_) + "; see quorate status");
}

void Replication::remember_others() {
    if (options_.config_dir.empty()) return;
    auto others = others_in(cluster_, chosen(), node_.facts.self.replica, contacts().addresses());
    if (others == remembered_) return;
    // After a failure, recall_others() causes another attempt.
    if (const auto written = write_others(options_.config_dir, others); !written)
        hooks_.warn(text_of(written.error()));
    remembered_ = std::move(others);
}

void Replication::send(const server::Sending& sending) {
    const Ordinal to = *sending.to;
    // Machines may have swapped their addresses. Whichever answers is then found at its new one.
    std::shared_ptr<DoorClient>& kept = clients_[to];
    if (!kept) kept = std::make_shared<DoorClient>(layout_, node_.facts.self.replica, std::nullopt);
    tasks_.run([this, to, client = kept, bytes = wire::encode({sending.batch}),
                door = DoorUrl{sending.address, Ports(options_.port_base).door}] {
        const auto answer = client->post(door, batch_path, bytes, server::batch_deadline);
        return std::function<void()>([this, to, door, doubt = client->doubt(),
                                      receipt = read_receipt(answer.value_or("")),
                                      from = client->answered()] {
            // A server that was just removed still has its address.
            if (doubt && (state() == nullptr || state()->desired.includes(to)))
                hooks_.warn("the server at " + door.host + " " + describe_certificate(*doubt) +
                            "; see quorate status");
            take(server::Answered{to, door.host, from, receipt});
        });
    });
}

void Replication::seek() {
    recall_others();
    take(server::SeekIsDue{});
}

void Replication::greet(std::vector<server::Sending> greetings) {
    const auto again = [this] { seek_timer_.set(server::seek_period, [this] { seek(); }); };
    if (greetings.empty()) return again();
    tasks_.run([this, again, greetings = std::move(greetings), self = node_.facts.self.replica] {
        std::vector<server::Answered> answers;
        for (const server::Sending& greeting : greetings) {
            auto door = parse_door(greeting.address, Ports(options_.port_base).door);
            const auto address = door ? resolve(door->host) : std::unexpected(door.error());
            if (!address) continue;
            DoorClient client(layout_, self, std::nullopt);
            const auto answer = client.post({*address, door->port}, batch_path,
                                            wire::encode({greeting.batch}), seek_deadline);
            answers.push_back(
                {std::nullopt, *address, client.answered(), read_receipt(answer.value_or(""))});
        }
        return std::function<void()>([this, again, answers] {
            for (const server::Answered& answer : answers)
                take(answer);
            again();
        });
    });
}

}  // namespace quorate::servers
