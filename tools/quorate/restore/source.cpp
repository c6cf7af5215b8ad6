#include "tools/quorate/restore/source.hpp"

#include "adapters/base/typed_time.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "tools/quorate/accept_loss.hpp"

namespace quorate::cli {

std::string as_absolute(const std::string& time) {
    const auto at = parse_past_time(time, clock::wall(), warn);
    // A pod of an earlier release reads only RFC 3339.
    if (!at || parse_rfc3339(time)) return time;
    const std::string whole = utc_text(std::max(*at, Instant{}));
    const std::int64_t millis = at->us / 1000 % 1000;
    if (millis <= 0 || !parse_time(time)) return whole;
    return whole.substr(0, whole.size() - 1) + "." + std::to_string(1000 + millis).substr(1) + "Z";
}

void add_choice_options(const Verb& verb, Source& source, const std::string& needs) {
    for (const Option& option :
         {verb.add_option("--cluster", source.cluster,
                          "whose backup, by name or id, if the store has several clusters"),
          verb.add_option("--timeline", source.timeline,
                          "use this timeline instead of the newest; see quorate backup list"),
          verb.add_option("--signed-by", source.signers,
                          "accept only what this public key signed, or a file with it; repeatable")
              .one_value_each_time(),
          verb.add_option("--identity", source.private_key, identity_help)})
        if (!needs.empty()) option.needs(needs);
}

void add_source_options(const Verb& verb, Source& source, MomentArguments& moment,
                        const std::string& needs) {
    add_choice_options(verb, source, needs);
    for (const Option& option :
         {verb.add_option(
              "--at", [&moment](const std::string& time) { moment.time = as_absolute(time); },
              "use the state at this time, such as 10m (ago) or 2026-12-22T14:03:00Z, to within 5 "
              "s; needs a continuous backup"),
          verb.add_option("--revision", moment.revision, "use the state at this revision")
              .excludes({"--at"}),
          verb.add_option("--before-delete", moment.deleted_key,
                          "use the state before this key or prefix was deleted, such as "
                          "/registry/namespaces/prod")
              .excludes({"--at", "--revision"})})
        if (!needs.empty()) option.needs(needs);
}

std::vector<std::string> choice_words(const Source& source) {
    std::vector<std::string> words;
    const auto add = [&](const char* option, const std::string& value) {
        if (!value.empty()) words.insert(words.end(), {option, value});
    };
    add("--cluster", source.cluster);
    add("--timeline", source.timeline);
    for (const std::string& key : agent::signers_of(source).value_or(source.signers))
        add("--signed-by", key);
    add("--identity", source.private_key);
    return words;
}

Result<void> check_before_fetch(const Source& source) {
    if (!source.moment.deleted_key.empty() && !agent::is_a_file(source) &&
        store::open_store(source.place))
        return {};
    QUORATE_TRY(as_input(check_source(source, warn)));
    return {};
}

Result<std::vector<backup::Point>> past_in_store(store::ObjectStore& store,
                                                 const backup::Listed& listed,
                                                 const Source& source) {
    const auto signers = QUORATE_TRY(as_input(agent::signers_of(source)));
    auto past = backup::find_past(store, listed, source.private_key,
                                  {source.asker, source.cluster, source.timeline, signers});
    if (!past) past.error().where = source.place;
    return as_input(std::move(past));
}

std::unexpected<Failure> unusable(const Failure& failure) {
    if (failure.cause == FailureCause::input || failure.cause == FailureCause::needs_consent ||
        failure.cause == FailureCause::needs_key)
        return std::unexpected(failure);
    return failure_of(
        failure.kind == FailureKind::refused ? FailureCause::snapshot : FailureCause::other,
        failure);
}

}  // namespace quorate::cli
