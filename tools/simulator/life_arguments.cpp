#include "tools/simulator/life_arguments.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <thread>

#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/simulator/apart.hpp"

namespace quorate::cli {
namespace {

// "3.6" is the newest release of that line that the simulator has a model of.
std::optional<Version> simulated(const std::string& line) {
    const Version wanted = parse_version(line);
    std::optional<Version> found;
    for (const Version& one : sim::simulated_versions()) {
        const bool same_line = one.major == wanted.major && one.minor == wanted.minor;
        if (same_line && (wanted.patch == 0 || wanted.patch == one.patch)) found = one;
    }
    return found;
}

}  // namespace

Result<sim::RunOptions> options_of(const LifeArguments& asked) {
    sim::RunOptions options;
    options.seed = asked.seed;
    options.replicas = asked.replicas;
    if (asked.servers || asked.has_tiebreak) options.place = sim::PlaceKind::servers;
    options.adopts = asked.adopts;
    options.grows = asked.grows;
    options.idles = asked.idles;
    options.is_in_vcluster = asked.is_in_vcluster;
    options.asks_first = asked.asks_first;
    options.has_sites = asked.has_sites;
    options.has_tiebreak = asked.has_tiebreak;
    if (asked.has_tiebreak && (asked.has_sites || asked.adopts || asked.is_in_vcluster))
        return bad_input("--tiebreak: does not go with --sites, --adopting or --vcluster");
    if (asked.is_in_vcluster && (asked.servers || asked.adopts))
        return bad_input("--vcluster: does not go with --servers or --adopting");
    if (asked.until.is_given()) options.until = asked.until;
    if (!asked.etcd.empty()) {
        options.version = simulated(asked.etcd);
        if (!options.version)
            return bad_input("--etcd: \"" + asked.etcd + "\" is not 3.4, 3.5, 3.6 or 3.7");
    }
    if (!asked.faults.empty()) {
        std::string unknown;
        const auto faults = sim::parse_faults(asked.faults, unknown);
        if (!faults)
            return bad_input(
                "--faults: \"" + unknown +
                "\" is neither a fault nor a fault family; example: " + "wipe,network");
        options.faults = *faults;
    }
    return options;
}

std::optional<std::string> text_in(const std::string& file) {
    std::ifstream in(file);
    if (!in) return std::nullopt;
    return std::string(std::istreambuf_iterator<char>(in), {});
}

Result<sim::Tape> tape_of(const LifeArguments& asked) {
    if (asked.tape.empty()) return sim::draw_tape(QUORATE_TRY(options_of(asked)));
    const auto text = text_in(asked.tape);
    if (!text) return bad_input("cannot be read", asked.tape);
    std::string why;
    auto tape = sim::parse_tape(*text, why);
    if (!tape) return bad_input(why, asked.tape);
    return std::move(*tape);
}

void LifeArguments::add_options(const Verb& verb) {
    verb.add_option("--until", until, "simulated time to run for, such as 300s");
    verb.add_option("--replicas", replicas, "number of replicas; default: derived from the seed")
        .in_range(1U, limits::replicas_max);
    verb.add_option("--etcd", etcd, "3.4, 3.5, 3.6 or 3.7; default: derived from the seed");
    verb.add_option("--faults", faults, "only these faults, such as wipe,network");
    verb.add_flag("--servers", servers, "no host keeps the record; the agents agree on it");
    verb.add_flag("--adopting", adopts, "lives that take over an etcd that runs");
    verb.add_flag("--growing", grows, "a client that never compacts writes in every life");
    verb.add_flag("--idle", idles, "clients never write, or stop before the faults end");
    verb.add_flag("--vcluster", is_in_vcluster, "pods have 15 s to end, as in vCluster");
    verb.add_flag("--asking", asks_first, "repairs wait for approvals, and there are maintenances");
    verb.add_flag("--sites", has_sites, "replicas are in two or three sites, of which one is lost");
    verb.add_flag("--tiebreak", has_tiebreak, "two equal halves of servers have a tie-breaker");
}

unsigned processors() { return std::max(1U, std::thread::hardware_concurrency()); }

int reduced_by(const std::function<Result<void>(const sim::ShrinkOptions&)>& reduce) {
    const auto code = do_apart([&] { return conclude(reduce({})); });
    return code ? *code : conclude(reduce({.run = run_apart}));
}

}  // namespace quorate::cli
