#include "adapters/etcd/texts.hpp"

#include <adapters/etcd/rpc.pb.h>
#include <google/protobuf/util/json_util.h>

#include <charconv>
#include <cstdint>

namespace quorate::etcd {
namespace {

template <class Number>
Number number_at(std::string_view text, std::size_t at) {
    Number number = 0;
    if (at < text.size()) std::from_chars(text.data() + at, text.data() + text.size(), number);
    return number;
}

}  // namespace

Version parse_version(std::string_view text) {
    Version version;
    version.major = number_at<std::uint32_t>(text, 0);
    const auto first = text.find('.');
    if (first == std::string_view::npos) return version;
    version.minor = number_at<std::uint32_t>(text, first + 1);
    const auto second = text.find('.', first + 1);
    if (second == std::string_view::npos) return version;
    version.patch = number_at<std::uint32_t>(text, second + 1);
    return version;
}

// Status.errors holds each alarm as printed protobuf text, `memberID:17 alarm:NOSPACE `, whose
// spaces differ between versions; a zero memberID is not printed. It also holds other errors.
std::optional<Alarm> parse_alarm(std::string_view text) {
    if (text.find("alarm:") == std::string_view::npos) return std::nullopt;
    Alarm alarm;
    if (text.find("NOSPACE") != std::string_view::npos) {
        alarm.kind = AlarmKind::nospace;
    } else if (text.find("CORRUPT") != std::string_view::npos) {
        alarm.kind = AlarmKind::corrupt;
    } else {
        return std::nullopt;
    }
    constexpr std::string_view name = "memberID:";
    if (const auto at = text.find(name); at != std::string_view::npos) {
        const auto digit = text.find_first_not_of(' ', at + name.size());
        alarm.member.value = number_at<std::uint64_t>(text, digit);
    }
    return alarm;
}

ContentHash hash_in(const etcdserverpb::HashKVResponse& response) {
    ContentHash hash;
    hash.member_id = MemberId{response.header().member_id()};
    hash.answered = true;
    hash.revision = Revision{response.header().revision()};
    hash.compact_revision = Revision{response.compact_revision()};
    hash.hash = response.hash();
    return hash;
}

// The peer port answers with the message of the client port's HashKV, as JSON.
Answer<ContentHash> parse_hash(const std::string& text) {
    etcdserverpb::HashKVResponse response;
    google::protobuf::util::JsonParseOptions options;
    options.ignore_unknown_fields = true;
    const auto parsed = google::protobuf::util::JsonStringToMessage(text, &response, options);
    if (!parsed.ok())
        return Unknown{"the response from the peer port is not a hash: " + parsed.ToString()};
    return hash_in(response);
}

std::string prefix_end(std::string prefix) {
    while (!prefix.empty() && prefix.back() == '\xff')
        prefix.pop_back();
    if (prefix.empty()) return std::string(smallest_key);
    prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
    return prefix;
}

}  // namespace quorate::etcd
