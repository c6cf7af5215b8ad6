#include "tools/quorate/replace_authority.hpp"

#include <algorithm>
#include <iostream>

namespace quorate::cli {
namespace {

using pki::Authority;
using pki::Stage;

// Restarts one member at a time, the highest first, each only while all serve.
Exit restart_outdated(AuthorityPlace& place, const Authority& authority) {
    const auto trusted = pki::fingerprints_in(authority.certificates);
    std::vector<Ordinal> restarted;
    for (;;) {
        if (const Exit steady = place.await_steady(); steady != Exit::ok) return steady;
        const auto outdated = place.outdated(trusted);
        if (!outdated) return fail(Exit::failed, outdated.error());
        if (outdated->empty()) return Exit::ok;
        const Ordinal next = outdated->back();
        const std::string name = "replica " + std::to_string(next.value);
        if (std::find(restarted.begin(), restarted.end(), next) != restarted.end())
            return fail(Exit::failed, name +
                                          " was restarted, but its etcd still does not trust "
                                          "exactly the CAs in the latest ca.crt");
        if (const Exit served = place.restart(next); served != Exit::ok) return served;
        restarted.push_back(next);
        std::cout << name << " is serving again and trusts "
                  << (trusted.size() > 1 ? "both CAs" : "only the new CA") << std::endl;
    }
}

Result<Authority> take(AuthorityPlace& place, Result<Authority> next) {
    if (!next) return next;
    if (auto written = place.write(*next); !written) return tl::unexpected(written.error());
    return next;
}

Exit finish_it(AuthorityPlace& place, const Authority& authority) {
    if (auto renewed = place.renew(AuthorityPlace::Which::all); !renewed)
        return fail(Exit::failed, renewed.error());
    const auto last = take(place, pki::forget_former(authority));
    if (!last) return fail(Exit::failed, last.error());
    std::cout << "all certificates are signed by the new CA; restarting members one at a time so "
                 "that they stop trusting the old CA"
              << std::endl;
    return restart_outdated(place, *last);
}

}  // namespace

Exit replace_authority(AuthorityPlace& place, bool finish) {
    auto authority = place.read();
    if (!authority) return fail(Exit::failed, authority.error());
    if (pki::stage_of(*authority) == Stage::settled) {
        if (const Exit steady = place.await_steady(); steady != Exit::ok) return steady;
        const auto outdated = place.outdated(pki::fingerprints_in(authority->certificates));
        if (!outdated) return fail(Exit::failed, outdated.error());
        // An earlier replacement was interrupted during its last restarts.
        if (!outdated->empty()) {
            const Exit done = restart_outdated(place, *authority);
            if (done == Exit::ok) std::cout << "the CA has been replaced" << std::endl;
            return done;
        }
        authority = take(place, pki::trust_next(*authority));
        if (!authority) return fail(Exit::failed, authority.error());
        std::cout << "added a second CA; restarting members one at a time so that they trust both"
                  << std::endl;
    }
    if (pki::stage_of(*authority) == Stage::next_is_trusted) {
        if (const Exit done = restart_outdated(place, *authority); done != Exit::ok) return done;
        authority = take(place, pki::sign_by_next(*authority));
        if (!authority) return fail(Exit::failed, authority.error());
    }
    if (!finish) {
        if (auto renewed = place.renew(AuthorityPlace::Which::of_clients); !renewed)
            return fail(Exit::failed, renewed.error());
        std::cout << "every member trusts both the old and the new CA\n"
                  << place.for_clients()
                  << "once all clients have the new files, run: " << place.go_on() << std::endl;
        return Exit::ok;
    }
    const Exit done = finish_it(place, *authority);
    if (done == Exit::ok) std::cout << "the CA has been replaced" << std::endl;
    return done;
}

}  // namespace quorate::cli
