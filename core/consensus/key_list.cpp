#include "core/consensus/key_list.hpp"

#include <algorithm>

namespace quorate::consensus {
namespace {

bool has_key(const KeyList& list, const ServerKey& key) {
    return std::ranges::any_of(list.keys, [&](const auto& one) { return one.second == key; });
}

}  // namespace

// A key that was admitted before this list and is not in it was removed. That ends its chain.
Standing standing_of(Ordinal replica, const KeyChain& chain, const KeyList& list) {
    const ServerKey* listed = list.keys.find(replica);
    if (!chain.empty() && listed != nullptr && *listed == chain.front().key)
        return Standing::listed;
    for (std::size_t i = 0; i < chain.size(); ++i) {
        if (has_key(list, chain[i].key))
            return i == 0 ? Standing::unlisted : Standing::admitted_later;
        if (chain[i].admission <= list.admissions) break;
        if (chain[i].admission - list.admissions > admissions_missed_max) break;
    }
    return Standing::unlisted;
}

bool may_act_as(Ordinal replica, const KeyChain& chain, const KeyList& list) {
    const Standing standing = standing_of(replica, chain, list);
    return standing == Standing::listed ||
           (standing == Standing::admitted_later && !list.keys.contains(replica));
}

}  // namespace quorate::consensus
