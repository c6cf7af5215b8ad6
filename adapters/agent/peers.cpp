#include "adapters/agent/peers.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "core/facts/growth.hpp"
#include "core/facts/memory.hpp"

namespace quorate::agent {
namespace {

// `Policy::peers_wait` depends on both: eight peers that all hang keep four threads busy for two
// deadlines, and the third second is for the peer that answers.
constexpr std::size_t exchange_threads = 4;
constexpr Span exchange_deadline = seconds(1);

constexpr Span drain_deadline = seconds(2);
// An agent that misses it costs its member a stall, so a busy one gets time.
constexpr Span hash_request_deadline = seconds(4);
// A stopping agent waits for such a request, whose answer is at most a few MiB.
constexpr Span local_backup_deadline = seconds(3);
constexpr Span asking_period = milliseconds(200);
constexpr Span warn_period = minutes(1);

// Replica 0 names the founders, after all others have reported to it (core/rules/intent.hpp,
// may_name_founders).
constexpr Ordinal founding{0};

peer::Files files_of(const AgentConfig& config) {
    const std::filesystem::path& pki = config.paths.pki;
    const std::string name = "agent-" + std::to_string(config.self.value);
    return {pki / "ca.crt", pki / (name + ".crt"), pki / (name + ".key"),
            config.network.server_keys};
}

std::shared_ptr<peer::Client> client_of(const AgentConfig& config, Ordinal replica) {
    return std::make_shared<peer::Client>(config.network.agents.at(replica.value), files_of(config),
                                          config.self, replica);
}

}  // namespace

Peers::Peers(Loop& loop, const AgentConfig& config, std::uint64_t boot, Hooks hooks)
    : loop_(loop),
      timer_(loop),
      config_(config),
      hooks_(std::move(hooks)),
      boot_(boot),
      tasks_(loop, exchange_threads) {}
Peers::~Peers() { stop(); }

Result<void> Peers::start(const Facts& facts) {
    for (const auto& [ordinal, fact] : facts.peers) {
        // These reports are of the last cluster. A record of another cluster clears them again.
        if (!fact.report.lineage.value.empty()) lineage_ = fact.report.lineage;
        remember(others_[ordinal], fact.report.self);
    }
    peer::Handlers handlers;
    handlers.report = [this] { return next_report(); };
    handlers.came_from = hooks_.came_from;
    handlers.on_report = [this](Ordinal from, const PeerReport& report) {
        keep(from, report);
        loop_.post([this, from, report] { post_to_core(from, report); });
    };
    handlers.doubted = [this](peer::Doubt why, const std::string& what) {
        loop_.post([this, why, what] { doubt(peer::name_of(why), what); });
    };
    if (hooks_.hash) handlers.hash = hooks_.hash;
    if (hooks_.local_backup) handlers.local_backup = hooks_.local_backup;
    if (hooks_.drain)
        handlers.drain = [this](std::string_view member) {
            const auto drained = std::make_shared<std::promise<void>>();
            const std::future<void> done = drained->get_future();
            loop_.post([this, drained, id = std::string(member)] {
                hooks_.drain(id, [drained] { drained->set_value(); });
            });
            return done.wait_for(std::chrono::microseconds(drain_deadline.us)) ==
                   std::future_status::ready;
        };
    server_ = QUORATE_TRY(
        peer::Server::start(config_.network.agent, files_of(config_), config_.self, handlers));
    started_ = true;
    tick();
    return {};
}

void ask_to_drain(const AgentConfig& config, Ordinal replica, MemberId member) {
    static_cast<void>(client_of(config, replica)->drain(member, drain_deadline).has_value());
}

AskForHash line_for_hashes(const AgentConfig& config, Ordinal replica) {
    return [client = client_of(config, replica)](const peer::HashRequest& request) {
        return client->hash(request, hash_request_deadline);
    };
}

std::function<Result<std::string>(std::string)> line_for_local_backup(const AgentConfig& config,
                                                                      Ordinal replica) {
    return [client = client_of(config, replica)](std::string request) {
        return client->local_backup(std::move(request), local_backup_deadline);
    };
}

Result<void> reach_agent(const AgentConfig& config, Ordinal replica, Span deadline) {
    return client_of(config, replica)->reach(deadline);
}

void Peers::stop() {
    started_ = false;
    timer_.cancel();
    server_.reset();
    tasks_.stop();
}

void Peers::ask(const std::vector<Ordinal>& peers) {
    asked_ = {peers.begin(), peers.end()};
    if (started_) tick();
}

void Peers::ask_again() {
    if (started_ && !asked_.empty()) tick();
}

void Peers::send_first_report() {
    if (started_ && !founded_ && hooks_.founded(lineage_)) tick();
}

void Peers::tick() {
    renew();
    for (const Ordinal ordinal : replicas_) {
        // A replica that knows of no cluster reports only to peers that it has to ask, and to
        // replica 0, which would found one.
        const bool silent =
            lineage_.value.empty() && !asked_.contains(ordinal) && ordinal != founding;
        if (ordinal == config_.self || silent) continue;
        if (due(ordinal, targets_[ordinal])) exchange(ordinal);
    }
    const Span period = config_.policy.probe_period;
    // Other agents that would found a cluster may wait for the first report of this agent.
    const Span next = asked_.empty() && founded_ ? period : std::min(period, asking_period);
    timer_.set(next, [this] {
        if (started_) tick();
    });
}

void Peers::renew() {
    Own own = hooks_.own();
    replicas_ = std::move(own.replicas);
    const std::lock_guard lock(mutex_);
    if (!own.lineage.value.empty() && own.lineage != lineage_) {
        lineage_ = own.lineage;
        self_ = {};
        others_.clear();
    }
    remember(self_, own.self);
    correct(self_, own.self);
    serving_beside_ = std::move(own.serving_beside);
    founded_ = hooks_.founded(lineage_);
    content_ = std::move(own.content);
    record_ = own.record;
    reach_ = own.reach;
    sync_time_ = own.sync_time;
    first_served_ = own.first_served;
    content_read_at_ = clock::since_boot();
}

// Only this thread changes `self_` and `content_`.
bool Peers::due(Ordinal ordinal, const Target& target) const {
    if (target.under_way) return false;
    if (target.reported_content != without_growth(content_) || target.reported_reach != reach_)
        return true;
    if (asked_.contains(ordinal) || !target.reported || *target.reported != self_) return true;
    return clock::since_boot() >= target.reported_at + config_.policy.heartbeat_period;
}

void Peers::exchange(Ordinal ordinal) {
    auto report = next_report();
    if (!report) return;
    Target& target = targets_[ordinal];
    if (!target.client) target.client = client_of(config_, ordinal);
    target.under_way = true;
    tasks_.run([this, ordinal, client = target.client, report = std::move(*report)] {
        const Instant began = clock::since_boot();
        auto answer = client->exchange(report, exchange_deadline);
        const Span took = clock::since_boot() - began;
        return std::function<void()>(
            [this, ordinal, took, reported = report, answer = std::move(answer)] {
                if (answer) note_round_trip(ordinal, took);
                answered(ordinal, reported, answer);
            });
    });
}

void Peers::answered(Ordinal ordinal, const PeerReport& reported,
                     const Result<PeerReport>& answer) {
    Target& target = targets_[ordinal];
    target.under_way = false;
    if (!answer) {
        if (answer.error().kind == FailureKind::refused)
            doubt("not-believed", answer.error().where + ": " + answer.error().what);
        return;
    }
    target.reported = reported.self;
    target.reported_content = without_growth(reported.content);
    target.reported_reach = reported.reach;
    target.reported_at = clock::since_boot();
    keep(ordinal, *answer);
    post_to_core(ordinal, *answer);
}

void Peers::note_round_trip(Ordinal ordinal, Span took) {
    constexpr std::size_t kept_max = 6;
    std::vector<Span>& kept = targets_[ordinal].round_trips;
    if (kept.size() == kept_max) kept.erase(kept.begin());
    kept.push_back(took);
}

// The first exchange also opens the connection, so it is no measure by itself.
std::vector<RoundTrip> Peers::round_trips() const {
    std::vector<RoundTrip> shortest;
    for (const auto& [ordinal, target] : targets_)
        if (target.round_trips.size() > 1)
            shortest.push_back({ordinal, std::ranges::min(target.round_trips)});
    return shortest;
}

// Keeps only what a peer reports about itself, not what it remembers of other peers.
void Peers::keep(Ordinal from, const PeerReport& report) {
    const std::lock_guard lock(mutex_);
    if (report.lineage == lineage_) remember(others_[from], report.self);
    // An answer and a call of one peer can overtake each other.
    const auto number = std::pair(report.boot, report.sequence);
    if (number.first == newest_[from].first && number <= newest_[from]) return;
    newest_[from] = number;
    if (Remembered* known = others_.find(from); known && serving_beside_.contains(from))
        correct(*known, report.self);
}

void Peers::post_to_core(Ordinal from, const PeerReport& report) {
    if (!started_) return;
    hooks_.on_report(from);
    Target& target = targets_[from];
    const Instant now = clock::since_boot();
    const bool asked = asked_.erase(from) > 0;
    const bool changed = !target.posted || without_growth(*target.posted) != without_growth(report);
    const bool grown = target.posted && (target.posted->self != report.self ||
                                         target.posted->others != report.others ||
                                         target.posted->content != report.content);
    // With a site, a report also shows that its agent is there (core/rules/sites.hpp).
    const bool due = (grown || !report.site.empty()) &&
                     now >= target.posted_at + config_.policy.heartbeat_period;
    if (!asked && !changed && !due) return;
    target.posted = report;
    target.posted_at = now;
    hooks_.post(PeerReported{from, report});
}

void Peers::doubt(const char* why, const std::string& what) {
    if (!started_) return;
    hooks_.refused(why);
    const Instant now = clock::since_boot();
    Instant& warned_at = warned_at_[why];
    if (warned_at != Instant{} && now < warned_at + warn_period) return;
    warned_at = now;
    hooks_.warn(std::string("a report between agents was refused (") + why + "): " + what);
}

std::optional<PeerReport> Peers::next_report() {
    const std::lock_guard lock(mutex_);
    if (!founded_) return std::nullopt;
    PeerReport report{lineage_, boot_,   ++sequence_, self_,         others_,   *founded_,
                      content_, record_, reach_,      first_served_, sync_time_};
    report.feature_level = feature_level_of_build;
    report.site = config_.site;
    if (report.content)
        report.content->age = report.content->age + (clock::since_boot() - content_read_at_);
    return report;
}

}  // namespace quorate::agent
