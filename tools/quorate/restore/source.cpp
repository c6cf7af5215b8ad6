#include "tools/quorate/restore/source.hpp"

#include "adapters/base/units.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "tools/quorate/accept_loss.hpp"

namespace quorate::cli {

std::string as_absolute(const std::string& time) {
    constexpr std::string_view suffix = " ago";
    const auto ago =
        parse_span(time.substr(0, time.size() - (time.ends_with(suffix) ? suffix.size() : 0)));
    return ago && ago->us < clock::wall().us ? utc_text(clock::wall() - *ago) : time;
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

std::unexpected<Failure> unusable(const Failure& failure) {
    if (failure.cause == FailureCause::input || failure.cause == FailureCause::needs_consent ||
        failure.cause == FailureCause::needs_key)
        return std::unexpected(failure);
    return failure_of(
        failure.kind == FailureKind::refused ? FailureCause::snapshot : FailureCause::other,
        failure);
}

}  // namespace quorate::cli
