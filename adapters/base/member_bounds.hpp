// Bounds for what etcd says of its members. Any client or peer can choose these values, and etcd
// limits none. They go into the journal, the record and etcd's command line, which all have limits.
#pragma once

#include <algorithm>

#include "core/model/members.hpp"

namespace quorate {

// Of a member list, and of the members that alarms name.
inline constexpr std::size_t listed_members_max = 32;

// With sorted URLs. A URL that is cut leads nowhere, and `status` names it.
inline ListedMember within_bounds(ListedMember member) {
    constexpr std::size_t urls_max = 4;
    constexpr std::size_t text_max = 300;  // a host name has up to 253 letters
    std::ranges::sort(member.peer_urls);
    member.peer_urls.resize(std::min(member.peer_urls.size(), urls_max));
    member.name = member.name.substr(0, text_max);
    for (std::string& url : member.peer_urls)
        url = url.substr(0, text_max);
    return member;
}

}  // namespace quorate
