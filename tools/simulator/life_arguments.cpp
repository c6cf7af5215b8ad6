#include "tools/simulator/life_arguments.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <thread>

#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/duration.hpp"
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

std::optional<sim::RunOptions> options_of(const LifeArguments& asked) {
    sim::RunOptions options;
    options.seed = asked.seed;
    options.replicas = asked.replicas;
    if (asked.servers) options.place = sim::PlaceKind::servers;
    options.adopts = asked.adopts;
    options.grows = asked.grows;
    options.idles = asked.idles;
    const auto no = [](const std::string& why) {
        fail(Exit::usage, why);
        return std::nullopt;
    };
    if (!asked.until.empty()) {
        const auto until = duration_of("--until", asked.until);
        if (!until) return std::nullopt;
        options.until = *until;
    }
    if (!asked.etcd.empty()) {
        options.version = simulated(asked.etcd);
        if (!options.version)
            return no("--etcd: \"" + asked.etcd + "\" is not 3.4, 3.5, 3.6 or 3.7");
    }
    if (!asked.faults.empty()) {
        std::string unknown;
        const auto faults = sim::parse_faults(asked.faults, unknown);
        if (!faults)
            return no("--faults: \"" + unknown +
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

std::optional<sim::Tape> tape_of(const LifeArguments& asked) {
    if (asked.tape.empty()) {
        const auto options = options_of(asked);
        if (!options) return std::nullopt;
        return sim::draw_tape(*options);
    }
    const auto text = text_in(asked.tape);
    if (!text) {
        fail(Exit::usage, asked.tape + ": cannot be read");
        return std::nullopt;
    }
    std::string why;
    auto tape = sim::parse_tape(*text, why);
    if (!tape) fail(Exit::usage, asked.tape + ": " + why);
    return tape;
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
}

unsigned processors() { return std::max(1U, std::thread::hardware_concurrency()); }

Exit reduced_by(const std::function<Exit(const sim::ShrinkOptions&)>& reduce) {
    const auto exit = do_apart([&] { return static_cast<int>(reduce({})); });
    return exit ? static_cast<Exit>(*exit) : reduce({.run = run_apart});
}

}  // namespace quorate::cli
