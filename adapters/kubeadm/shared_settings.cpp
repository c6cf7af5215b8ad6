#include "adapters/kubeadm/shared_settings.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kubeadm/paths.hpp"

template <>
struct quorate::JsonFields<quorate::kubeadm::MemberTemplate> {
    static void of(auto& field, auto& x) {
        field("ca", x.ca);
        field("ca_key", x.ca_key);
        field("manifest", x.manifest);
        field("arguments", x.arguments);
    }
};
template <>
struct quorate::JsonFields<quorate::kubeadm::SharedSettings> {
    static void of(auto& field, auto& x) {
        field("local_etcd", x.local_etcd, may_be_missing);
        field("member", x.member, may_be_missing);
    }
};

namespace quorate::kubeadm {

std::filesystem::path settings_file(const machine::Layout& layout) {
    return layout.cluster() / "kubeadm.json";
}

std::string settings_text(const SharedSettings& settings) {
    return json_line(encoded(settings)) + "\n";
}

Result<SharedSettings> parse_settings(const std::string& text, const std::filesystem::path& file) {
    return decoded_strictly<SharedSettings>(json_in(text), file);
}

Result<std::optional<SharedSettings>> read_settings(const machine::Layout& layout) {
    const auto text = QUORATE_TRY(read_file(settings_file(layout)));
    if (!text) return std::nullopt;
    return QUORATE_TRY(parse_settings(*text, settings_file(layout)));
}

Result<MemberTemplate> own_template(const agent::OwnersEtcd& etcd) {
    MemberTemplate own;
    for (const auto& [file, text] : {std::pair(etcd_pki / "ca.crt", &own.ca),
                                     {etcd_pki / "ca.key", &own.ca_key},
                                     {kept_manifest, &own.manifest}}) {
        *text = QUORATE_TRY(read_file(file)).value_or("");
        if (text->empty())
            return refused(
                "is missing, and a new node needs it; put it there, or run this on "
                "another node",
                file);
    }
    own.arguments.assign(etcd.start().command.begin() + 1, etcd.start().command.end());
    // Only the address of the peer URL is replaced by that of the new node.
    const auto peer = QUORATE_TRY(etcd::parse_url(etcd.option("initial-advertise-peer-urls")));
    const std::set<std::string> hosts{peer.host, "127.0.0.1", "::1", "localhost", "0.0.0.0", "::"};
    for (const auto& [name, value] : etcd.options()) {
        std::istringstream urls(name.ends_with("-urls") ? value : "");
        for (std::string url; std::getline(urls, url, ',');)
            if (!hosts.contains(etcd::parse_url(url).value_or(etcd::Url()).host))
                return refused("has " + url + " in --" + name +
                                   ", an address that a new node lacks; "
                                   "listen on 0.0.0.0 instead, or run this on another node",
                               etcd.start().unit);
    }
    return own;
}

Result<MemberTemplate> template_for(const ReplicaAddress& member, MemberTemplate from) {
    agent::EtcdOptions options = agent::options_in(from.arguments);
    const auto up_to_port = [](const std::string& url) {
        const std::size_t host = std::min(url.find("://"), url.size());
        return url.substr(host, url.rfind(':') + 1 - host);
    };
    const auto adapt = [&](std::string& text) {
        boost::replace_all(text, up_to_port(options["initial-advertise-peer-urls"]),
                           up_to_port(member.peer_url));
        boost::replace_all(text, "--name=" + options["name"], "--name=" + member.name);
    };
    adapt(from.manifest);
    std::ranges::for_each(from.arguments, adapt);
    options = agent::options_in(from.arguments);
    if (member == ReplicaAddress{options["name"], options["initial-advertise-peer-urls"],
                                 options["advertise-client-urls"]})
        return from;
    return refused(
        "has other URLs than kubeadm gives a member; write a unit for this node, and "
        "name it with --unit",
        "the node that has made the token");
}

}  // namespace quorate::kubeadm
