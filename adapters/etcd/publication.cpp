#include "adapters/etcd/publication.hpp"

#include "adapters/json/reader.hpp"

namespace quorate::etcd {

Publication publication_in(std::string_view members, std::string_view peer_url) {
    const auto list = parse_json(members);
    if (!list.is_array()) return Publication::unknown;
    for (const nlohmann::json& member : list) {
        const auto urls = member.find("peerURLs");
        if (urls == member.end() || *urls != nlohmann::json::array({peer_url})) continue;
        if (!member.contains("clientURLs")) return Publication::none;
        const auto learner = member.find("isLearner");
        return learner != member.end() && *learner == true ? Publication::of_learner
                                                           : Publication::of_voter;
    }
    return Publication::unknown;
}

}  // namespace quorate::etcd
