#include "adapters/etcd/client_urls.hpp"

#include "adapters/etcd/methods.hpp"

namespace quorate::etcd {

std::map<MemberId, std::string> client_urls(const Endpoint& endpoint, const std::optional<Tls>& tls,
                                            Span deadline) {
    const auto url = parse_url(endpoint.client_url);
    if (!url) return {};
    const auto link = Link::create(*url, tls, endpoint.address, endpoint.login);
    if (!link) return {};
    const auto answer = call(**link, methods::member_list, {}, deadline_after(deadline));
    std::map<MemberId, std::string> urls;
    if (const auto* list = std::get_if<pb::MemberListResponse>(&answer))
        for (const pb::Member& member : list->members())
            if (!member.clienturls().empty())
                urls[MemberId{member.id()}] =
                    url_for_others({member.clienturls().begin(), member.clienturls().end()});
    return urls;
}

}  // namespace quorate::etcd
