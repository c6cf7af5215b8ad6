#include "adapters/agent/names.hpp"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>

#include <array>
#include <span>
#include <utility>
#include <vector>

#include "adapters/clock/clock.hpp"
#include "adapters/etcd/url.hpp"
#include "core/base/check.hpp"

namespace quorate::agent {
namespace {

// Half of the maximum number of replicas: a lookup that blocks delays few others.
constexpr std::size_t lookup_threads = 4;
constexpr Span good_for = seconds(1);

// Two attempts of two seconds instead of two of five. For this thread only: glibc keeps the state
// of its resolver per thread.
void be_quick() {
    constexpr int seconds_each = 2;
    constexpr int attempts = 2;
    thread_local const bool ready = ::res_init() == 0;
    if (!ready) return;
    _res.retrans = seconds_each;
    _res.retry = attempts;
}

bool is_number(const std::string& host) {
    in6_addr address{};  // has room for either
    return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
           ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &address) == 1;
}

// The host with each search domain of the pod's resolv.conf, and at last the host as it is.
std::vector<std::string> names_of(const std::string& host) {
    std::vector<std::string> names;
    if (!host.ends_with('.'))
        for (const char* domain : std::span(_res.dnsrch, MAXDNSRCH)) {
            if (domain == nullptr) break;
            names.push_back(host + "." + domain);
        }
    names.push_back(host);
    return names;
}

enum class DnsReply { address, no_such_name, failure, nothing };

DnsReply query(const std::string& name) {
    // A server that failed and one that did not answer give the same code. Only the time differs.
    const Instant begun = clock::since_boot();
    std::array<unsigned char, NS_PACKETSZ> reply{};
    const int size = ::res_nquery(&_res, name.c_str(), ns_c_in, ns_t_a, reply.data(), reply.size());
    if (size >= 0 || h_errno == NO_DATA) return DnsReply::address;  // or one of the other family
    if (h_errno == HOST_NOT_FOUND) return DnsReply::no_such_name;
    return clock::since_boot() < begun + seconds(1) ? DnsReply::failure : DnsReply::nothing;
}

}  // namespace

// Does not use getaddrinfo(): that fails when the last name of its list fails, even if there was an
// answer for another one. In a cluster without access to outside name servers the last one always
// fails.
LookedUp look_up(const std::string& host, Wanted wanted) {
    be_quick();
    if (is_number(host)) return {};
    bool denied = false;
    for (const std::string& name : names_of(host)) {
        const DnsReply reply = query(name);
        denied = denied || reply == DnsReply::no_such_name;
        if (reply == DnsReply::address || (denied && wanted == Wanted::an_answer)) return {};
        // The server would not answer for the next name either.
        if (reply == DnsReply::nothing) return {Lookup::no_answer, "no DNS server responds"};
    }
    return {Lookup::no_answer,
            denied ? "the name does not exist" : "the DNS servers return errors"};
}

std::string host_of(const ReplicaAddress& address) {
    const auto url = etcd::parse_url(address.client_url);
    QUORATE_REQUIRE(url.has_value());  // our own
    return url->host;
}

Names::Names(Loop& loop, Own own, Warn warn, Look look)
    : tasks_(loop, lookup_threads),
      own_(std::move(own)),
      begun_(clock::since_boot()),
      warn_(std::move(warn)),
      look_(std::move(look)) {}

LookedUp Names::find(const std::string& host) const {
    const LookedUp found = look_(host, Wanted::an_answer);
    const bool published = clock::since_boot() >= begun_ + own_.published_within;
    if (found.lookup == Lookup::no_answer || !published) return found;
    const LookedUp own = look_(own_.host, Wanted::an_address);
    if (own.lookup == Lookup::answered) return found;
    return {Lookup::no_answer, "neither does this replica's own name, " + own_.host + " (" +
                                   own.why + "), so the headless Service may be missing"};
}

void Names::ask(const std::string& host, std::function<void(Lookup)> then) {
    const Known& known = known_[host];
    if (known.at != Instant{} && clock::since_boot() < known.at + good_for)
        return then(known.lookup);
    tasks_.run([this, host, then = std::move(then)] {
        const LookedUp found = find(host);
        return std::function<void()>([this, host, then, found] {
            answered(host, found);
            then(found.lookup);
        });
    });
}

void Names::answered(const std::string& host, const LookedUp& found) {
    const Known before = std::exchange(known_[host], {found.lookup, clock::since_boot()});
    if (before.lookup == found.lookup) return;
    if (found.lookup == Lookup::no_answer)
        warn_(host + " does not resolve: " + found.why +
              "; the agent waits for cluster DNS to recover and does not treat that replica as "
              "failed");
    else
        warn_(host + " resolves again");
}

void Names::stop() { tasks_.stop(); }

}  // namespace quorate::agent
