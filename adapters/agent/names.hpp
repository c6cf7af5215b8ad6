// Checks whether DNS resolves the hosts of the other replicas. A member whose host cannot be looked
// up was not probed, and that is not the same as a member that does not answer. A DNS outage must
// not make a replica that restarts meanwhile look dead.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "adapters/base/loop.hpp"
#include "core/base/instant.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

enum class Lookup {
    answered,   // DNS gave an address, or answered that there is no such name
    no_answer,  // no name server answers, or it has failed itself
};

struct LookedUp {
    Lookup lookup = Lookup::answered;
    std::string why;  // for no_answer
};
enum class Wanted {
    an_answer,   // also that there is no such name: its pod is gone
    an_address,  // of a host that surely exists
};
// Asks the name servers in resolv.conf. One answer of the wanted kind, for any name of the search
// list, is enough.
// Blocks for at most four seconds with one name server, whatever resolv.conf says: an agent that
// ends waits for it.
LookedUp look_up(const std::string& host, Wanted wanted);

// The host of a replica's client URL.
std::string host_of(const ReplicaAddress& address);

class Names {
  public:
    using Warn = std::function<void(std::string)>;
    using Look = std::function<LookedUp(const std::string& host, Wanted wanted)>;

    // This replica's host. If it has no address, no replica has one: the headless Service that
    // publishes the names is gone, not the pods.
    struct Own {
        std::string host;
        Span published_within = seconds(15);  // after the start; an earlier miss means nothing
    };
    // `warn`: gets a line when a host no longer resolves, and one when it resolves again.
    Names(Loop& loop, Own own, Warn warn, Look look = look_up);
    Names(const Names&) = delete;
    Names& operator=(const Names&) = delete;

    // `then` is called on the loop; at once if the host was looked up within the last second.
    void ask(const std::string& host, std::function<void(Lookup)> then);
    void stop();  // waits for running lookups

  private:
    struct Known {
        Lookup lookup = Lookup::answered;
        Instant at;  // since boot; zero: never
    };
    LookedUp find(const std::string& host) const;
    void answered(const std::string& host, const LookedUp& found);

    Tasks tasks_;
    const Own own_;
    const Instant begun_;  // since boot
    Warn warn_;
    Look look_;
    std::map<std::string, Known> known_;
};

}  // namespace quorate::agent
