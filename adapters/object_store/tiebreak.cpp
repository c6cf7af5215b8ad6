#include "adapters/object_store/tiebreak.hpp"

#include <future>
#include <latch>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "adapters/base/url.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/s3_bucket.hpp"
#include "adapters/object_store/s3_error.hpp"

namespace quorate::store {
namespace {

constexpr const char* marker_object = "marker";
constexpr int race_rounds = 10;
constexpr int racers = 8;

Result<std::unique_ptr<Bucket>> open_ties(const TiebreakPlace& where) {
    const std::string shown = without_secrets(where.url);
    if (!where.url.starts_with("s3://") || shown != where.url)
        return refused("must have the form s3://bucket/prefix, with the key in variables", shown);
    const S3Place parts = QUORATE_TRY(s3_place_of(where.url));
    return std::make_unique<Bucket>(parts.bucket, parts.prefix + where.id + "/");
}

// nullopt: there is no such object.
Result<std::optional<std::string>> content_of(Bucket& bucket, const std::string& name) {
    const S3Call call{"GET", "s3:GetObject and s3:ListBucket", name};
    const auto answer = QUORATE_TRY(bucket.send(call));
    if (answer.status == 200) return answer.body;
    if (error_in(answer).code == "NoSuchKey") return std::nullopt;
    return bucket.failure_of(call, answer);
}

// False: the object was there. An earlier attempt, whose answer was lost, may have written it.
Result<bool> create_once(Bucket& bucket, const std::string& name, const std::string& content) {
    const S3Call call{"PUT", "s3:PutObject", name, "", content, true};
    const auto answer = QUORATE_TRY(bucket.send(call));
    if (answer.status == 200 || answer.status == 412) return answer.status == 200;
    if (answer.status != 501) return bucket.failure_of(call, answer);
    return refused("has no conditional writes (If-None-Match); use another store",
                   bucket.url_of(""));
}

// The last writer comes after all others have ended, so it must lose too.
Result<void> race_for(Bucket& bucket, const std::string& name) {
    std::latch start(racers);
    std::vector<std::future<Result<bool>>> writers;
    for (int racer = 0; racer < racers; ++racer)
        writers.push_back(std::async(std::launch::async, [&, racer] {
            start.arrive_and_wait();
            return create_once(bucket, name, std::to_string(racer));
        }));
    std::vector<std::string> winners;
    for (std::size_t racer = 0; racer < writers.size(); ++racer)
        if (QUORATE_TRY(writers[racer].get())) winners.push_back(std::to_string(racer));
    const bool has_replaced = QUORATE_TRY(create_once(bucket, name, "late"));
    const auto stored = QUORATE_TRY(content_of(bucket, name));
    // Only a tie must stay, and the key may lack the right to delete.
    std::ignore = bucket.send({"DELETE", "s3:DeleteObject", name});
    if (winners.size() < 2 && !has_replaced && stored && (winners.empty() || stored == winners[0]))
        return {};
    return refused(
        "lets two conditional writes win, so both halves could go on; upgrade its server, or use "
        "another store",
        bucket.url_of(""));
}

Result<void> find_marker(Bucket& bucket, const TiebreakPlace& where) {
    if (QUORATE_TRY(content_of(bucket, marker_object)) == where.id) return {};
    return refused("is missing: the bucket was emptied, or this server reaches another store",
                   bucket.url_of(marker_object));
}

}  // namespace

Result<void> set_up_tiebreak(const TiebreakPlace& where) {
    const auto bucket = QUORATE_TRY(open_ties(where));
    // A wrong key or bucket shows here once, and not in each racer.
    QUORATE_TRY(content_of(*bucket, marker_object));
    for (int round = 0; round < race_rounds; ++round)
        QUORATE_TRY(race_for(*bucket, "race-" + std::to_string(round)));
    QUORATE_TRY(create_once(*bucket, marker_object, where.id));
    return find_marker(*bucket, where);
}

Result<void> check_tiebreak(const TiebreakPlace& where) {
    const auto bucket = QUORATE_TRY(open_ties(where));
    return find_marker(*bucket, where);
}

// The content decides, also after a write that seems to have won.
Result<std::string> break_tie(const TiebreakPlace& where, const std::string& tie,
                              const std::string& half) {
    const auto bucket = QUORATE_TRY(open_ties(where));
    QUORATE_TRY(find_marker(*bucket, where));
    if (!half.empty()) QUORATE_TRY(create_once(*bucket, tie, half));
    const auto winner = QUORATE_TRY(content_of(*bucket, tie));
    if (winner || half.empty()) return winner.value_or("");
    return unavailable("was written, but cannot be read", bucket->url_of(tie));
}

}  // namespace quorate::store
