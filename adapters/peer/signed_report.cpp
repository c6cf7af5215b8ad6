#include "adapters/peer/signed_report.hpp"

#include <sys/random.h>

#include "core/base/limits.hpp"

namespace quorate::peer {
namespace {

std::uint64_t fresh_number() {
    std::uint64_t number = 0;
    while (::getrandom(&number, sizeof number, 0) != sizeof number || number == 0)
        continue;
    return number;
}

}  // namespace

std::string agent_name(Ordinal ordinal) {
    return "agent-" + std::to_string(ordinal.value) + ".quorate";
}

std::optional<Ordinal> agent_named(const std::vector<std::string>& names) {
    std::optional<Ordinal> found;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        for (const std::string& name : names) {
            if (name != agent_name(Ordinal{i})) continue;
            if (found && *found != Ordinal{i}) return std::nullopt;
            found = Ordinal{i};
        }
    return found;
}

const char* name_of(Doubt doubt) {
    switch (doubt) {
        case Doubt::other_ca:
            return "other-authority";
        case Doubt::expired:
            return "expired";
        case Doubt::stranger:
            return "stranger";
        case Doubt::other_sender:
            return "other-sender";
        case Doubt::other_addressee:
            return "other-addressee";
        case Doubt::other_lineage:
            return "other-lineage";
        case Doubt::replayed:
            return "replayed";
        case Doubt::unlisted_key:
            return "unlisted-key";
    }
    return "?";
}

const char* meaning_of(Doubt doubt) {
    switch (doubt) {
        case Doubt::other_ca:
            return "the certificate is not signed by this cluster's CA; give both agents "
                   "certificates from the same CA; if they already have them, another program is "
                   "connecting";
        case Doubt::expired:
            return "the certificate is expired or not yet valid; renew it (Quorate does so "
                   "at startup), or correct the clock";
        case Doubt::stranger:
            return "the certificate belongs to this cluster, but not to an agent; an agent needs "
                   "the agent-N.crt of its own replica";
        case Doubt::other_sender:
            return "the sender's replica does not match its certificate; give each agent the "
                   "agent-N.crt of its own replica";
        case Doubt::other_addressee:
            return "the report was meant for another replica; check what that replica's address "
                   "resolves to";
        case Doubt::other_lineage:
            return "the report comes from another cluster; stop the sending agent, or point it at "
                   "this cluster's record";
        case Doubt::replayed:
            return "this report, or a later one, was already received; another program is "
                   "replaying reports";
        case Doubt::unlisted_key:
            return "the certificate does not have the key of a listed server; unless a server "
                   "was just removed or replaced, see quorate status";
    }
    return "?";
}

Verdict Sessions::judge(const SignedReport& signed_report, std::optional<Ordinal> certified,
                        const PeerReport& own) {
    const auto doubted = [](Doubt doubt) { return Verdict{doubt, false, 0}; };
    if (!certified) return doubted(Doubt::stranger);
    if (*certified != signed_report.from || signed_report.from == self_)
        return doubted(Doubt::other_sender);
    if (signed_report.to != self_) return doubted(Doubt::other_addressee);
    if (of_other_clusters(signed_report.report, own)) return doubted(Doubt::other_lineage);
    Session& session = open_[signed_report.from];
    if (session.number == 0 || signed_report.session != session.number ||
        signed_report.report.boot != session.boot) {
        session = {fresh_number(), signed_report.report.boot, 0};
        return {std::nullopt, false, session.number};
    }
    if (signed_report.report.sequence <= session.sequence) return doubted(Doubt::replayed);
    session.sequence = signed_report.report.sequence;
    return {std::nullopt, true, session.number};
}

}  // namespace quorate::peer
