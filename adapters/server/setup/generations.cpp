#include "adapters/server/setup/generations.hpp"

#include "adapters/base/files.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/server/setup/shared_config.hpp"

template <>
struct quorate::JsonFields<quorate::machine::Generation> {
    static void of(auto& field, auto& x) {
        field("etcd", x.change.etcd);
        field("only", x.change.only, may_be_missing);
        field("values", x.change.values);
        field("unset", x.change.unset);
        field("made_at_us", x.made_at, may_be_missing);
    }
};

namespace quorate::machine {
namespace {

// A request reaches the record within seconds, or never.
constexpr Span generation_is_abandoned_after = hours(1);
constexpr std::size_t crashed_starts_max = 3;

// One byte for each start.
std::filesystem::path starts_file(const Layout& layout, OperationId id, Ordinal replica) {
    return generation_file(layout, id).replace_filename("starts-" + std::to_string(replica.value));
}

}  // namespace

Result<Setup> with_change(Setup setup, const SetupChange& change) {
    if (!change.etcd.empty() && change.only) {
        setup.etcd_of[change.only->value] = change.etcd;
    } else if (!change.etcd.empty()) {
        setup.etcd = change.etcd;
        setup.etcd_of.clear();
    }
    for (const auto& [key, value] : change.values) {
        QUORATE_TRY(agent::set(setup.choices, key, value));
        setup.assigned[key] = value;
    }
    for (const std::string& key : change.unset)
        setup.assigned.erase(key);
    QUORATE_TRY(check_choices(setup.choices));
    return setup;
}

Result<Setup> kept_setup(const Layout& layout) {
    const auto setup = QUORATE_TRY(read_setup(layout.setup()));
    if (!setup)
        return refused("is missing; restart this server, which writes it again", layout.setup());
    return *setup;
}

std::filesystem::path kept_etcd(const Layout& layout) {
    return etcd_of(kept_setup(layout).value_or(Setup()), Ordinal{0});
}

std::filesystem::path generation_file(const Layout& layout, OperationId id) {
    return layout.generations() / std::to_string(id.value) / "change.json";
}

Result<Generation> parse_generation(const std::string& text, const std::filesystem::path& file) {
    const nlohmann::json json = json_in(text);
    QUORATE_TRY(refuse_newer(formats::settings, formats::number_in_json(json), file));
    return decoded_strictly<Generation>(json, file);
}

std::string generation_text(const Generation& generation) {
    return json_lines(with_number(encoded(generation), formats::settings)) + "\n";
}

Result<SetupChange> read_generation(const Layout& layout, OperationId id) {
    const std::filesystem::path file = generation_file(layout, id);
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("is missing", file);
    return QUORATE_TRY(parse_generation(*text, file)).change;
}

Result<void> count_start(const Layout& layout, OperationId id, Ordinal replica) {
    const std::filesystem::path file = starts_file(layout, id, replica);
    const std::string starts = QUORATE_TRY(read_file(file)).value_or("");
    if (starts.size() >= crashed_starts_max)
        return refused("its agent has crashed " + std::to_string(starts.size()) + " times; see " +
                           layout.log(replica).string(),
                       "");
    return replace_file(file, starts + "+");
}

void forget_starts(const Layout& layout, OperationId id, Ordinal replica) {
    std::error_code ignored;
    std::filesystem::remove(starts_file(layout, id, replica), ignored);
}

Result<void> keep_generation(SharedConfig& config, const std::optional<ClusterRecord>& record,
                             OperationId id) {
    if (!record) return unavailable("is missing", "the cluster record");
    const std::optional<Operation>& operation = record->operation;
    if (!operation || operation->id != id || operation->stage != OperationStage::committed)
        return {};
    const auto generation = config.generations.find(id);
    if (generation == config.generations.end())
        return refused("is missing", "the new settings of the rolling restart");
    config.setup = QUORATE_TRY(with_change(config.setup, generation->second.change));
    config.ca = QUORATE_TRY(pki::ca_at(pki::RolloutPoint::after_restarts, id, config.ca));
    return {};
}

void discard_generation(SharedConfig& config, const std::optional<ClusterRecord>& record,
                        OperationId id, Instant now) {
    config.generations.erase(id);
    if (!record) return;
    std::erase_if(config.generations, [&](const auto& one) {
        return !(record->operation && record->operation->id == one.first) &&
               one.second.made_at + generation_is_abandoned_after < now;
    });
}

std::optional<Operation> unfinished_rollout(const Layout& layout) {
    const auto record = read_record(layout.record());
    if (!record || !*record) return std::nullopt;
    const std::optional<Operation>& operation = (*record)->operation;
    const bool runs =
        operation && !has_ended(*operation) && std::holds_alternative<Rollout>(operation->what);
    return runs ? operation : std::nullopt;
}

}  // namespace quorate::machine
