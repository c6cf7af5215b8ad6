#include "sim/tape/tape.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <sstream>

#include "core/base/mix.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/revision_jump.hpp"
#include "sim/tape/golden.hpp"

namespace quorate::sim {
namespace {

// The random numbers of a tape. They do not influence the streams of the world.
class Draws {
  public:
    explicit Draws(std::uint64_t seed) : seed_(mix(scramble(seed), 0x7461706573ULL)) {}

    std::uint64_t below(std::uint64_t bound) { return bound == 0 ? 0 : next() % bound; }
    bool chance(std::uint64_t percent) { return below(100) < percent; }
    Span between(Span least, Span most) {
        return Span{least.us + static_cast<std::int64_t>(
                                   below(static_cast<std::uint64_t>(most.us - least.us) + 1))};
    }

  private:
    std::uint64_t next() { return mix(seed_, ++drawn_); }

    std::uint64_t seed_;
    std::uint64_t drawn_ = 0;
};

bool lasts(Fault fault) { return kind_of(fault).lasts_most != Span{}; }
// Drawn from streams of their own, so that the other faults of a seed stay the same.
bool has_own_draws(Fault fault) { return fault >= Fault::false_reports; }
bool loses(Fault fault) { return kind_of(fault).fault_class == FaultClass::data_loss; }

// The faults of one life: a random subset is active, with weights that differ by orders of
// magnitude, so that frequent faults do not hide rare combinations (swarm testing).
class Writer {
  public:
    Writer(const TapeOptions& options, Tape& tape)
        : tape_(tape),
          draws_(options.seed),
          false_report_draws_(options.seed + (1ULL << 62)),
          operation_draws_(options.seed + (1ULL << 61)),
          crash_draws_(options.seed + (1ULL << 60)),
          database_draws_(options.seed + (1ULL << 59)),
          url_draws_(options.seed + (1ULL << 58)),
          backup_draws_(options.seed + (1ULL << 57)),
          link_draws_(options.seed + (1ULL << 56)),
          storage_draws_(options.seed + (1ULL << 55)),
          server_draws_(options.seed + (1ULL << 53)),
          wanted_(tape.replicas) {
        for (std::size_t i = 0; i < faults_count; ++i) {
            const auto fault = static_cast<Fault>(i);
            if (!is_drawn(fault) || has_own_draws(fault)) continue;
            const bool asked = std::find(options.faults.begin(), options.faults.end(), fault) !=
                               options.faults.end();
            const bool allowed = (asked || options.faults.empty()) &&
                                 (tape.place == PlaceKind::pods || !needs_a_host(fault));
            const bool live = draws_.chance(40);
            const auto weight = 1U << draws_.below(6);
            if (allowed && (live || !options.faults.empty())) weights_[i] = weight;
        }
        // A rollback needs a saved state.
        weights_[static_cast<std::size_t>(Fault::save)] =
            weights_[static_cast<std::size_t>(Fault::roll_back)];
        losses_left_ = draws_.below(6);
        many_and_short_ = draws_.chance(50);
        const auto lives_with = [&](Fault fault, Draws& draws, std::uint64_t percent) {
            const auto& asked = options.faults;
            return std::find(asked.begin(), asked.end(), fault) != asked.end() ||
                   (asked.empty() && draws.chance(percent));
        };
        reports_falsely_ = lives_with(Fault::false_reports, false_report_draws_, 10);
        agents_crash_ = lives_with(Fault::crash_agent, crash_draws_, 20);
        // An adoption refuses a member list that has changed since its plan.
        urls_change_ = lives_with(Fault::update_by_hand, url_draws_, 3) && !tape.adopts;
        backup_goes_away_ = lives_with(Fault::backup_away, backup_draws_, 40) && tape.backs_up;
        links_stagger_ = lives_with(Fault::staggered, link_draws_, 3);
        storage_fails_ = lives_with(Fault::bad_storage, storage_draws_, 5);
        pods_wait_for_links_ =
            options.faults.empty() || std::ranges::count(options.faults, Fault::replace_pod) > 0;
        if (lives_with(Fault::churn, database_draws_, options.grows ? 100 : 20))
            database_faults_.push_back(Fault::churn);
        if (lives_with(Fault::flip_db, database_draws_, 5))
            database_faults_.push_back(Fault::flip_db);
        for (const Fault fault : {Fault::restore, Fault::set, Fault::restart, Fault::replace_pod})
            if (lives_with(fault, operation_draws_, 15)) operations_.push_back(fault);
        for (const Fault fault : {Fault::abort, Fault::unhealthy, Fault::replace_pod})
            if (lives_with(fault, operation_draws_, 30)) disturbances_.push_back(fault);
        if (tape.place == PlaceKind::pods) return;
        for (const Fault fault : {Fault::crash_server, Fault::pause_server, Fault::copy_machine,
                                  Fault::move_address, Fault::take_over})
            if (lives_with(fault, server_draws_, fault == Fault::crash_server ? 30 : 15))
                server_faults_.push_back(fault);
        if (!options.faults.empty()) return;
        has_power_cut_ = draws_.chance(30);
        all_go_back_ = draws_.chance(5);
    }

    void write(Span begin, Span end) {
        end_ = end;
        for (Span at = begin; has_faults() && at < end; at = at + gap())
            add(at);
        for (std::uint64_t left = reports_falsely_ ? 1 + false_report_draws_.below(3) : 0; left > 0;
             --left)
            add_false_report(begin, end);
        for (const Fault operation : operations_)
            for (std::uint64_t left = 1 + operation_draws_.below(2); left > 0; --left)
                add_operation(operation, operation_draws_.between(begin, end));
        for (std::uint64_t left = agents_crash_ ? 1 + crash_draws_.below(6) : 0; left > 0; --left)
            add_crash_of_agent(begin);
        if (has_power_cut_) add_power_cut(draws_.between(begin, end));
        if (all_go_back_) add_rollback_of_all(begin);
        for (const Fault fault : database_faults_)
            add_fault_of_database(fault, begin);
        for (std::uint8_t o = 0; urls_change_ && o < tape_.replicas; ++o)
            tape_.episodes.push_back({.fault = Fault::update_by_hand,
                                      .one = o,
                                      .at = url_draws_.between(begin, end),
                                      .lasts = {}});
        if (backup_goes_away_)
            tape_.episodes.push_back({.fault = Fault::backup_away,
                                      .at = backup_draws_.between(begin, end),
                                      .lasts = backup_draws_.between(seconds(2), seconds(60))});
        for (std::uint8_t o = 0; storage_fails_ && o < tape_.replicas; ++o)
            tape_.episodes.push_back({.fault = Fault::bad_storage,
                                      .one = o,
                                      .at = storage_draws_.between(begin, end),
                                      .lasts = storage_draws_.between(seconds(2), seconds(30))});
        if (links_stagger_) add_staggered_partition(begin);
        for (const Fault fault : server_faults_)
            for (std::uint64_t left = lasts(fault) ? 1 : 1 + server_draws_.below(5); left > 0;
                 --left)
                add_fault_of_server(fault, begin);
        std::stable_sort(tape_.episodes.begin(), tape_.episodes.end(),
                         [](const Episode& a, const Episode& b) { return a.at < b.at; });
    }

  private:
    Span gap() {
        return many_and_short_ ? draws_.between(milliseconds(100), milliseconds(4'100))
                               : draws_.between(seconds(2), seconds(42));
    }
    Span lasting(Fault fault) {
        const Span most = kind_of(fault).lasts_most;
        const Span least = many_and_short_ ? milliseconds(200) : seconds(2);
        return draws_.between(least, many_and_short_ ? std::min(most, seconds(8)) : most);
    }
    std::uint8_t some_replica() {
        return static_cast<std::uint8_t>(
            draws_.below(std::clamp<std::uint64_t>(wanted_, 1, World::size)));
    }
    Fault some_fault() {
        std::uint64_t sum = 0;
        for (const std::uint64_t weight : weights_)
            sum += weight;
        std::uint64_t at = draws_.below(sum);
        for (std::size_t i = 0; i < faults_count; ++i) {
            if (at < weights_[i]) return static_cast<Fault>(i);
            at -= weights_[i];
        }
        return Fault::kill_etcd;
    }

    void add(Span at) {
        const Fault fault = some_fault();
        if (loses(fault)) {
            if (losses_left_ == 0) return;
            --losses_left_;
        }
        Episode episode;
        episode.fault = fault;
        episode.at = at;
        fill_in(episode);
        if (episode.fault == Fault::scale) wanted_ = episode.number;
        // Some begin at a command instead of at a time.
        if (draws_.chance(12) && fault != Fault::scale && fault != Fault::save) {
            episode.at = Span{};
            episode.command = 1 + static_cast<std::uint32_t>(draws_.below(1'000));
        }
        tape_.episodes.push_back(episode);
        if (draws_.chance(6)) lose_node(at);
    }

    void add_false_report(Span begin, Span end) {
        const FaultKind& kind = kind_of(Fault::false_reports);
        Episode episode;
        episode.fault = Fault::false_reports;
        episode.at = false_report_draws_.between(begin, end);
        episode.lasts = false_report_draws_.between(seconds(2), kind.lasts_most);
        episode.one =
            static_cast<std::uint8_t>(false_report_draws_.below(std::max(tape_.replicas, 1U)));
        episode.number = static_cast<std::uint32_t>(false_report_draws_.below(kind.most + 1));
        tape_.episodes.push_back(episode);
    }

    void add_fault_of_database(Fault fault, Span begin) {
        const FaultKind& kind = kind_of(fault);
        Episode episode{.fault = fault, .at = database_draws_.between(begin, end_), .lasts = {}};
        if (fault == Fault::churn) {
            episode.lasts = database_draws_.between(seconds(10), kind.lasts_most);
            episode.number = 1 + static_cast<std::uint32_t>(database_draws_.below(kind.most));
        } else {
            episode.one =
                static_cast<std::uint8_t>(database_draws_.below(std::max(tape_.replicas, 1U)));
        }
        tape_.episodes.push_back(episode);
    }

    // A take-over needs time for its rebuild. A copy is mistaken most easily by a server that has
    // been cut off from the original.
    void add_fault_of_server(Fault fault, Span begin) {
        const auto some = [&] {
            return static_cast<std::uint8_t>(server_draws_.below(std::max(tape_.replicas, 1U)));
        };
        Episode episode{
            .fault = fault, .one = some(), .at = server_draws_.between(begin, end_), .lasts = {}};
        if (lasts(fault))
            episode.lasts = server_draws_.between(seconds(5), kind_of(fault).lasts_most);
        if (fault == Fault::copy_machine) episode.other = some();
        tape_.episodes.push_back(episode);
        if (fault != Fault::copy_machine || !server_draws_.chance(50)) return;
        const auto left = static_cast<std::uint16_t>(1U << some());
        tape_.episodes.push_back(
            {.fault = Fault::partition,
             .left = left,
             .right = static_cast<std::uint16_t>(((1U << World::size) - 1) & ~left),
             .at = episode.at,
             .lasts = server_draws_.between(seconds(4), seconds(15))});
    }

    // One replica is cut off, and the pod of another waits for it.
    void add_staggered_partition(Span begin) {
        const auto some = [&] {
            return static_cast<std::uint8_t>(link_draws_.below(std::max(tape_.replicas, 1U)));
        };
        const auto left = static_cast<std::uint16_t>(1U << some());
        const Span at = link_draws_.between(begin, end_);
        tape_.episodes.push_back(
            {.fault = Fault::staggered,
             .left = left,
             .right = static_cast<std::uint16_t>(((1U << World::size) - 1) & ~left),
             .at = at,
             .lasts = link_draws_.between(seconds(8), seconds(40))});
        if (pods_wait_for_links_)
            tape_.episodes.push_back({.fault = Fault::replace_pod,
                                      .one = some(),
                                      .at = std::min(at + seconds(3), end_),
                                      .lasts = {}});
    }

    // All machines go off at once, and each returns at a time of its own.
    void add_power_cut(Span at) {
        for (std::uint8_t o = 0; o < World::size; ++o)
            tape_.episodes.push_back(
                {.fault = Fault::hold, .one = o, .at = at, .lasts = lasting(Fault::hold)});
    }

    // The copies of the disks were not made at the same moment.
    void add_rollback_of_all(Span begin) {
        const Span saved_at = draws_.between(begin, end_);
        const Span back_at = draws_.between(saved_at, end_);
        for (std::uint8_t o = 0; o < World::size; ++o) {
            const Span at = std::min(saved_at + draws_.between({}, seconds(10)), back_at);
            tape_.episodes.push_back({.fault = Fault::save, .one = o, .at = at, .lasts = {}});
            tape_.episodes.push_back(
                {.fault = Fault::roll_back, .one = o, .at = back_at, .lasts = {}});
        }
    }

    // Soon after another fault or operation, while the agents have something to do.
    void add_crash_of_agent(Span begin) {
        const auto& others = tape_.episodes;
        const Span after = others.empty() ? begin : others[crash_draws_.below(others.size())].at;
        Episode episode;
        episode.fault = Fault::crash_agent;
        episode.at = std::min(std::max(after, begin) + crash_draws_.between({}, seconds(6)), end_);
        episode.one = static_cast<std::uint8_t>(crash_draws_.below(std::max(tape_.replicas, 1U)));
        tape_.episodes.push_back(episode);
    }

    // An operation takes seconds, so faults that are spread over a life would seldom meet its
    // steps.
    void add_operation(Fault operation, Span at) {
        Episode episode;
        episode.fault = operation;
        episode.at = at;
        fill_in(episode);
        // Most configurations work.
        if (operation == Fault::set && operation_draws_.chance(50)) episode.number = 0;
        tape_.episodes.push_back(episode);
        const auto soon = [&] {
            return std::min(at + operation_draws_.between({}, seconds(6)), end_);
        };
        for (const Fault fault : disturbances_) {
            episode = Episode{};
            episode.fault = fault;
            episode.at = soon();
            fill_in(episode);
            tape_.episodes.push_back(episode);
        }
        for (std::uint64_t left = has_faults() ? operation_draws_.below(3) : 0; left > 0; --left)
            add(soon());
    }

    bool has_faults() const {
        return std::any_of(weights_.begin(), weights_.end(),
                           [](auto weight) { return weight > 0; });
    }

    // A node is lost with its pod and its network, and sometimes with its disk.
    void lose_node(Span at) {
        Episode episode;
        episode.at = at;
        episode.one = some_replica();
        episode.fault = Fault::hold;
        episode.lasts = lasting(Fault::hold);
        tape_.episodes.push_back(episode);
        if (losses_left_ == 0 || !draws_.chance(30)) return;
        --losses_left_;
        episode.fault = Fault::wipe;
        episode.lasts = Span{};
        tape_.episodes.push_back(episode);
    }

    void fill_in(Episode& episode) {
        static constexpr std::uint32_t sizes[] = {1, 3, 5, 2, 3, 4, 0, 3, 7};
        const FaultKind& kind = kind_of(episode.fault);
        episode.one = some_replica();
        episode.other = some_replica();
        if (episode.fault == Fault::scale)
            episode.number = sizes[draws_.below(std::size(sizes))];
        else if (kind.most > 0)
            episode.number =
                kind.least + static_cast<std::uint32_t>(draws_.below(kind.most - kind.least + 1));
        if (kind.shape == Shape::replica_release) {
            const auto& releases = simulated_versions();
            episode.number = number_of(releases[draws_.below(releases.size())]);
        }
        if (lasts(episode.fault)) episode.lasts = lasting(episode.fault);
        if (kind.shape == Shape::groups) split(episode);
        // The text of an episode does not contain these fields.
        if (kind.shape == Shape::none || kind.shape == Shape::number || kind.shape == Shape::groups)
            episode.one = 0;
        if (kind.shape != Shape::two) episode.other = 0;
    }

    // One replica alone, halves, or with a bridge: a replica that is connected to both sides.
    void split(Episode& episode) {
        const std::uint32_t everybody = (1U << World::size) - 1;
        std::uint32_t left = 1U << some_replica();
        std::uint32_t bridge = 0;
        const std::uint64_t form = draws_.below(4);
        if (form == 0) left = 1 + static_cast<std::uint32_t>(draws_.below(everybody - 1));
        if (form == 1) bridge = (1U << some_replica()) & ~left;
        episode.left = static_cast<std::uint16_t>(left);
        episode.right = static_cast<std::uint16_t>(everybody & ~left & ~bridge);
    }

    Tape& tape_;
    Draws draws_;
    Draws false_report_draws_;
    Draws operation_draws_;
    Draws crash_draws_;
    Draws database_draws_;
    Draws url_draws_;
    Draws backup_draws_;
    Draws link_draws_;
    Draws storage_draws_;
    Draws server_draws_;
    std::vector<Fault> server_faults_;
    std::vector<Fault> database_faults_;
    std::uint64_t wanted_;
    std::array<std::uint64_t, faults_count> weights_{};
    std::uint64_t losses_left_ = 0;
    bool many_and_short_ = false;
    bool reports_falsely_ = false;  // in this life some agent sends false reports
    bool agents_crash_ = false;     // in this life agents crash, and their etcds run on
    bool urls_change_ = false;      // in this life a person changes the peer URLs
    bool backup_goes_away_ = false;
    bool links_stagger_ = false;
    bool storage_fails_ = false;
    bool pods_wait_for_links_ = false;
    bool has_power_cut_ = false;
    bool all_go_back_ = false;
    std::vector<Fault> operations_;    // that a person asks for in this life
    std::vector<Fault> disturbances_;  // that follow each of them
    Span end_;
};

}  // namespace

const std::vector<Version>& simulated_versions() {
    static const std::vector<Version> versions = {{3, 4, 23}, {3, 5, 23}, {3, 5, 35},
                                                  {3, 6, 10}, {3, 6, 16}, {3, 7, 3}};
    return versions;
}

// Mostly equal halves, where a take-over can lose nothing. A site is lost in one of three ways.
static void draw_sites(const TapeOptions& options, Tape& tape, Span begin) {
    static constexpr std::pair<std::uint32_t, std::uint32_t> layouts[] = {
        {2, 2}, {2, 2}, {4, 2}, {4, 2}, {4, 2}, {3, 2}, {5, 2}, {5, 3}};
    Draws draws(options.seed + (1ULL << 52));
    const auto [replicas, sites] = layouts[draws.below(std::size(layouts))];
    if (options.replicas == 0) tape.replicas = replicas;
    tape.sites = sites;
    if (draws.chance(50)) tape.leader_site = draws.chance(50) ? "a" : "b";
    const auto site = static_cast<std::uint8_t>(draws.below(sites));
    const Span at = draws.between(begin, tape.faults_end);
    const Span lasts = draws.between(seconds(20), minutes(2));
    const std::uint64_t way = draws.below(3);
    if (way == 0 && tape.place == PlaceKind::servers) {
        tape.episodes.push_back({.fault = Fault::take_over, .one = site, .at = at, .lasts = lasts});
        return;
    }
    Episode cut{.fault = Fault::partition, .at = at, .lasts = lasts};
    for (std::uint8_t o = 0; o < World::size; ++o) {
        (o % sites == site ? cut.left : cut.right) |= static_cast<std::uint16_t>(1U << o);
        if (way != 1 && o % sites == site)
            tape.episodes.push_back({.fault = Fault::hold, .one = o, .at = at, .lasts = lasts});
    }
    if (way == 1)
        tape.episodes.push_back(cut);
    else
        tape.episodes.push_back(
            {.fault = Fault::approve,
             .at = std::min(at + draws.between(seconds(14), lasts), tape.faults_end),
             .lasts = {}});
}

// Halves are lost or cut off, some for about as long as a take-over needs, and the bucket fails
// too.
static void draw_ties(const TapeOptions& options, Tape& tape, Span begin) {
    Draws draws(options.seed + (1ULL << 51));
    if (options.replicas == 0) tape.replicas = draws.chance(50) ? 2 : 4;
    tape.has_tiebreak = true;
    tape.sites = draws.chance(50) ? 2 : 0;
    const auto some_replica = [&] { return static_cast<std::uint8_t>(draws.below(tape.replicas)); };
    const auto add = [&](Episode episode) {
        if (episode.at < tape.faults_end) tape.episodes.push_back(episode);
    };
    for (Span at = draws.between(begin, begin * 4); at < tape.faults_end;) {
        const Span lasts = draws.chance(50) ? draws.between(seconds(3), seconds(14))
                                            : draws.between(seconds(14), seconds(50));
        const std::uint64_t half = draws.below(2);
        const std::uint64_t way = draws.below(4);
        Episode cut{
            .fault = way == 0 ? Fault::partition : Fault::staggered, .at = at, .lasts = lasts};
        for (std::uint8_t o = 0; o < tape.replicas; ++o) {
            (o % 2 == half ? cut.left : cut.right) |= static_cast<std::uint16_t>(1U << o);
            if (o % 2 != half) continue;
            if (way == 2) add({.fault = Fault::hold, .one = o, .at = at, .lasts = lasts});
            for (std::uint8_t other = half == 0 ? 1 : 0; way == 3 && other < tape.replicas;
                 other += 2)
                add({.fault = Fault::one_way, .one = o, .other = other, .at = at, .lasts = lasts});
        }
        if (way < 2) add(cut);
        const auto during = [&] { return at + draws.between(Span{}, seconds(12)); };
        if (draws.chance(20))
            add({.fault = Fault::bucket_away,
                 .one = some_replica(),
                 .at = at,
                 .lasts = draws.between(seconds(5), seconds(40))});
        if (draws.chance(20))
            add({.fault = Fault::slow_bucket,
                 .number = 1 + static_cast<std::uint32_t>(draws.below(15)),
                 .at = at,
                 .lasts = lasts});
        if (draws.chance(15))
            add({.fault = Fault::lose_answers, .number = 30, .at = at, .lasts = lasts});
        for (const Fault fault :
             {Fault::pause_agent, Fault::crash_agent, Fault::kill_etcd, Fault::hold})
            if (draws.chance(8))
                add({.fault = fault,
                     .one = some_replica(),
                     .at = during(),
                     .lasts = sim::lasts(fault) ? draws.between(seconds(2), seconds(40)) : Span{}});
        at = at + lasts +
             (draws.chance(40) ? draws.between(milliseconds(200), seconds(8))
                               : draws.between(seconds(8), seconds(60)));
    }
}

Tape draw_tape(const TapeOptions& options) {
    static constexpr std::uint32_t sizes[] = {3, 1, 3, 5, 3, 2, 3, 4, 7};
    Draws draws(options.seed + (1ULL << 63));
    Tape tape;
    tape.seed = options.seed;
    tape.place = options.place;
    tape.adopts = options.adopts;
    tape.asks_first = options.asks_first;
    tape.owner_removes =
        tape.adopts && tape.place == PlaceKind::pods && scramble(options.seed) / 32 % 2 == 0;
    tape.replicas = sizes[draws.below(std::size(sizes))];
    if (options.replicas != 0) tape.replicas = options.replicas;
    tape.policy = draws.chance(33) ? PodManagement::ordered : PodManagement::parallel;
    tape.addresses_change = tape.place == PlaceKind::pods;
    tape.misses_publications = options.grows || options.has_sites || options.has_tiebreak;
    if (options.is_in_vcluster) {
        tape.policy = PodManagement::parallel;
        tape.pod_grace = seconds(15);
    }
    tape.version = simulated_versions()[draws.below(simulated_versions().size())];
    if (options.version) tape.version = *options.version;
    tape.quick = draws.chance(75);
    tape.volumes = draws.chance(25) ? Retention::on_scale_delete : Retention::retain;
    tape.approves = draws.chance(50);
    tape.backs_up = scramble(options.seed) % 8 == 3;  // leaves the other draws as they are
    tape.compacts = scramble(options.seed) / 8 % 4 != 0;
    tape.faults_end = Span{options.until.us * 6 / 10};
    const Span faults_begin{options.until.us / 15};
    if (options.idles) {
        const Span moments[] = {{}, faults_begin, draws.between(faults_begin, tape.faults_end)};
        tape.idle_after = moments[draws.below(std::size(moments))];
    }
    if (options.has_sites) draw_sites(options, tape, faults_begin);
    if (options.has_tiebreak) draw_ties(options, tape, faults_begin);
    Writer(options, tape).write(faults_begin, tape.faults_end);
    return tape;
}

Config config_of(const Tape& tape) {
    Config config;
    config.seed = tape.seed;
    config.place = tape.place;
    config.adopts = tape.adopts;
    config.owner_removes = tape.owner_removes;
    config.addresses_change = tape.addresses_change;
    config.misses_publications = tape.misses_publications;
    config.owner_habit = OwnerHabit::tries;
    config.desired = Desired{tape.replicas, tape.policy};
    config.version = tape.version;
    if (tape.quick) config.policy = quick_policy();
    if (tape.quick) config.snapshot_count = quick_snapshot_count;
    config.volumes = tape.volumes;
    config.backs_up = tape.backs_up;
    config.policy.compacts = tape.compacts;
    config.policy.asks_first = config.is_attended = tape.asks_first;
    config.idle_after = tape.idle_after;
    config.sites = tape.sites;
    config.leader_site = tape.leader_site;
    config.has_tiebreak = tape.has_tiebreak;
    config.pod_grace = tape.pod_grace.value_or(config.pod_grace);
    // As many as the jump of a rebuild covers, if its survivor misses every write of this life.
    const std::int64_t writes_most = 2 * (tape.faults_end + minutes(1)).us / seconds(1).us;
    config.revisions_per_write = std::max<std::int64_t>(revision_jump(Instant{}) / writes_most, 1);
    return config;
}

std::string text_of(const Tape& tape, const std::string& claim) {
    std::ostringstream text;
    text << "claim " << claim << "\ntape\nseed " << tape.seed << "\nversion "
         << to_text(tape.version) << "\npolicy " << (tape.quick ? "quick" : "default")
         << "\nvolumes " << (tape.volumes == Retention::retain ? "retain" : "delete")
         << (tape.backs_up ? "\nbackup on" : "") << (tape.compacts ? "" : "\ncompaction off")
         << (tape.place == PlaceKind::servers ? "\nplace servers" : "")
         << (tape.adopts ? "\nbegin adoption" : "") << (tape.owner_removes ? "\nhook removes" : "")
         << (tape.asks_first ? "\nrepairs ask" : "")
         << (tape.sites != 0 ? "\nsites " + std::to_string(tape.sites) : "")
         << (tape.leader_site.empty() ? "" : "\nleader-site " + tape.leader_site)
         << (tape.has_tiebreak ? "\ntiebreak" : "")
         << (tape.addresses_change ? "\naddresses change" : "")
         << (tape.misses_publications ? "\npublications early" : "")
         << (tape.idle_after ? "\nidle-after " + text_of(*tape.idle_after) : "")
         << (tape.pod_grace ? "\ngrace " + text_of(*tape.pod_grace) : "") << "\nreplicas "
         << tape.replicas << (tape.policy == PodManagement::ordered ? " ordered\n" : " parallel\n");
    for (const Episode& episode : tape.episodes) {
        text << "at ";
        if (episode.command != 0)
            text << "command " << episode.command
                 << (episode.edge == Edge::after_release ? "" : " ")
                 << (episode.edge == Edge::after_release ? "" : name_of(episode.edge));
        else
            text << text_of(episode.at);
        text << ' ' << text_of(episode) << '\n';
    }
    text << "at " << text_of(tape.faults_end) << " conclude"
         << (tape.approves ? " approving\n" : "\n");
    return text.str();
}

namespace {

using Words = std::vector<std::string>;

// Reads a tape line by line. `take` returns what is wrong with a line; empty: nothing.
class Reader {
  public:
    std::string take(const Words& words) {
        const std::string value = words.size() > 1 ? words[1] : "";
        if (words[0] == "at") return moment(words);
        if (words[0] == "tape")
            said_ = true;
        else if (words[0] == "seed")
            tape_.seed = std::strtoull(value.c_str(), nullptr, 10);
        else if (words[0] == "version")
            tape_.version = parse_version(value);
        else if (words[0] == "policy")
            tape_.quick = value != "default";
        else if (words[0] == "volumes")
            tape_.volumes = value == "delete" ? Retention::on_scale_delete : Retention::retain;
        else if (words[0] == "backup")
            tape_.backs_up = value == "on";
        else if (words[0] == "compaction")
            tape_.compacts = value != "off";
        else if (words[0] == "repairs")
            tape_.asks_first = value == "ask";
        else if (words[0] == "sites")
            tape_.sites = static_cast<std::uint32_t>(std::strtoul(value.c_str(), nullptr, 10));
        else if (words[0] == "tiebreak")
            tape_.has_tiebreak = true;
        else if (words[0] == "leader-site")
            tape_.leader_site = value;
        else if (words[0] == "addresses" && value == "change")
            tape_.addresses_change = true;
        else if (words[0] == "publications" && value == "early")
            tape_.misses_publications = true;
        else if (words[0] == "idle-after" && parse_span(value))
            tape_.idle_after = parse_span(value);
        else if (words[0] == "grace" && parse_span(value))
            tape_.pod_grace = parse_span(value);
        else if (words[0] == "place" && value == "servers")
            tape_.place = PlaceKind::servers;
        else if (words[0] == "begin" && value == "adoption")
            tape_.adopts = true;
        else if (words[0] == "hook" && value == "removes")
            tape_.owner_removes = true;
        else if (words[0] == "replicas") {
            tape_.replicas = static_cast<std::uint32_t>(std::strtoul(value.c_str(), nullptr, 10));
            const bool ordered = words.size() > 2 && words[2] == "ordered";
            tape_.policy = ordered ? PodManagement::ordered : PodManagement::parallel;
        } else
            return "not a valid line in a tape";
        return {};
    }
    bool whole() const { return said_ && ended_; }
    const Tape& tape() const { return tape_; }

  private:
    std::string moment(const Words& words) {
        if (words.size() < 3) return "a time and an action are required";
        const bool by_command = words[1] == "command";
        const auto at = by_command ? std::optional<Span>(Span{}) : parse_span(words[1]);
        if (!at) return "not a time: " + words[1];
        Words rest(words.begin() + (by_command ? 3 : 2), words.end());
        const auto edge = by_command && !rest.empty() ? parse_edge(rest[0]) : std::nullopt;
        if (edge) rest.erase(rest.begin());
        if (!rest.empty() && rest[0] == "conclude") {
            tape_.faults_end = *at;
            tape_.approves = rest.size() > 1 && rest[1] == "approving";
            ended_ = true;
            return {};
        }
        auto episode = parse_episode(rest);
        if (!episode) return "no such fault";
        episode->at = *at;
        episode->edge = edge.value_or(Edge::after_release);
        if (by_command)
            episode->command =
                static_cast<std::uint32_t>(std::strtoul(words[2].c_str(), nullptr, 10));
        tape_.episodes.push_back(*episode);
        return {};
    }

    Tape tape_;
    bool said_ = false;
    bool ended_ = false;
};

}  // namespace

std::optional<Tape> parse_tape(const std::string& text, std::string& why) {
    Reader reader;
    std::istringstream in(without_golden(text));
    std::size_t number = 0;
    for (std::string line; std::getline(in, line);) {
        ++number;
        Words words;
        std::istringstream of(line.substr(0, line.find('#')));
        for (std::string word; of >> word;)
            words.push_back(word);
        if (words.empty() || words[0] == "claim") continue;
        const std::string wrong = reader.take(words);
        if (wrong.empty()) continue;
        why = "line " + std::to_string(number) + ": " + line + ": " + wrong;
        return std::nullopt;
    }
    if (reader.whole()) return reader.tape();
    why = "the line \"tape\" or \"conclude\" is missing";
    return std::nullopt;
}

}  // namespace quorate::sim
