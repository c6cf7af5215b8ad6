// The parts of etcd's answers that are text: versions, alarms, and the JSON of the peer port.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/etcd/alarm.hpp"
#include "adapters/etcd/errors.hpp"
#include "core/base/ids.hpp"
#include "core/model/members.hpp"

namespace etcdserverpb {
class HashKVResponse;
}

namespace quorate::etcd {

// "3.6.1" or "3.6.0-rc.1"; missing parts are 0.
Version parse_version(std::string_view text);

// One entry of Status.errors; nullopt when it is not an alarm, or an alarm of unknown kind.
std::optional<Alarm> parse_alarm(std::string_view text);

// The hash in an answer of the client port, which is a message.
ContentHash hash_in(const etcdserverpb::HashKVResponse& response);

// The hash in an answer of the peer port, GET /members/hashkv.
Answer<ContentHash> parse_hash(const std::string& text);

// A range from this key to this key has all keys.
inline constexpr std::string_view smallest_key{"\0", 1};
// The end of the range of all keys that begin with `prefix`; empty prefix: of all keys.
std::string prefix_end(std::string prefix);

}  // namespace quorate::etcd
