#include "adapters/agent/certificates.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/status/prompt.hpp"

namespace quorate::agent {
namespace {

// After a failure: a file that was put back is found before an hour is over.
constexpr Span soon = minutes(1);
// Limits the checks: another agent may refuse the same certificate at every attempt to connect.
constexpr Span after_refusal = seconds(5);
constexpr Span glance_period = seconds(1);
constexpr Span jump_worth_a_check = seconds(10);
// The same time as in the alert QuorateCertificateExpires.
constexpr Span worth_a_warning = hours(24) * 30;

std::filesystem::path certificate(const CertificatesSpec& spec, const std::string& name) {
    return spec.dir / (name + ".crt");
}

// A certificate cannot be used without its key. Only ca.key may be missing: agents need it only to
// sign.
Result<pki::Validity> usable(const CertificatesSpec& spec, const std::string& name) {
    const std::filesystem::path key = spec.dir / (name + ".key");
    if (name != "ca" && !present(key)) return refused("is missing", key);
    return pki::validity_of(certificate(spec, name));
}

std::vector<FileStamp> stamps_now(const CertificatesSpec& spec) {
    std::vector<std::filesystem::path> files;
    for (const std::string& name : spec.names)
        files.push_back(certificate(spec, name));
    files.push_back(spec.dir / "clients");
    return stamps_of(files);
}

StepAction rotate_ca() { return verb_action({"certificates", "rotate", "--ca"}); }
StepAction finish_ca_rotation() {
    return verb_action({"certificates", "rotate", "--ca", "--finish"});
}

}  // namespace

CertificatesSpec certificates_of(const std::filesystem::path& dir, std::vector<std::string> names,
                                 Ordinal self) {
    const std::string agent = "agent-" + std::to_string(self.value);
    CertificatesSpec spec;
    spec.dir = dir;
    spec.names = {"ca", "peer", "client", agent};
    spec.renew = [dir, names = std::move(names), agent, self]() -> Result<void> {
        QUORATE_TRY(pki::ensure_etcd_certificates(dir, names));
        return pki::ensure_certificate(dir, agent, peer::agent_name(self));
    };
    return spec;
}

// Another cluster's file, or one from before the CA was replaced.
static bool ca_is_foreign(const std::filesystem::path& dir) {
    const auto listed = pki::list(dir);
    return listed && std::any_of(listed->begin(), listed->end(), [](const pki::Listed& one) {
               return one.file == "peer.crt" && one.signed_by.empty();
           });
}

// A lock-out that was cancelled is repeated, not continued as a rotation.
static bool is_locking_out(const std::filesystem::path& dir) {
    const auto ca = pki::read_ca(dir);
    return ca && *ca && (*ca)->lock_out != 0;
}

static pki::Stage ca_stage_in(const std::filesystem::path& dir) {
    const auto ca = pki::read_ca(dir);
    return ca && *ca ? pki::stage_of(**ca) : pki::Stage::settled;
}

Certificates::Certificates(Loop& loop, Tasks& tasks, CertificatesSpec spec, Hooks hooks)
    : tasks_(tasks), spec_(std::move(spec)), hooks_(std::move(hooks)), timer_(loop) {}

void Certificates::start() { check(); }

void Certificates::check_soon() { next_at_ = std::min(next_at_, checked_at_ + after_refusal); }

void Certificates::forget_ca_stage() {
    ca_stage_.reset();
    check_is_outdated_ = true;
}

void Certificates::check() {
    check_is_outdated_ = false;
    tasks_.run([this, spec = spec_] {
        auto renewed = spec.renew();
        const auto clients = pki::renew_clients(spec.dir, pki::Reissue::when_needed);
        // A file that is replaced after this point is found by the next look at the stamps.
        auto stamped = stamps_now(spec);
        std::map<std::string, pki::Validity> found;
        for (const std::string& name : spec.names) {
            const auto validity = usable(spec, name);
            if (validity) {
                found[name] = *validity;
            } else if (renewed) {
                renewed = std::unexpected(validity.error());
            }
        }
        return std::function<void()>(
            [this, renewed = std::move(renewed), found = std::move(found),
             stamped = std::move(stamped), clients, foreign = ca_is_foreign(spec.dir),
             stage = ca_stage_in(spec.dir), locks_out = is_locking_out(spec.dir)] {
                is_locking_out_ = locks_out;
                if (!check_is_outdated_) ca_stage_ = stage;
                client_failure_ =
                    clients ? "" : clients.error().where + ": " + clients.error().what;
                stamps_ = stamped;
                ca_is_foreign_ = foreign;
                checked(renewed, found);
            });
    });
}

void Certificates::checked(const Result<void>& renewed,
                           const std::map<std::string, pki::Validity>& found) {
    const Instant wall = clock::wall();
    due_at_ = wall + hours(24) * 365;
    for (const auto& [name, validity] : found) {
        const auto before = found_.find(name);
        if (before != found_.end() && before->second.end != validity.end)
            hooks_.log_line(log::Level::info, "certificates: " + name + ".crt was renewed");
        hooks_.ends(name, validity.end);
        for (const Instant at : {validity.due, validity.end})
            if (at > wall) due_at_ = std::min(due_at_, at);
    }
    found_ = found;
    // Logs each reason once. The metrics always show when each certificate expires.
    const std::string why = renewed ? "" : renewed.error().where + ": " + renewed.error().what;
    if (why != complained_ && !why.empty())
        hooks_.log_line(log::Level::error, "certificates: renewal failed: " + why);
    complained_ = why;
    renewal_needs_person_ = !renewed && renewed.error().cause == FailureCause::input;
    checked_at_ = clock::since_boot();
    next_at_ = checked_at_ +
               (renewed && client_failure_.empty() ? spec_.period : std::min(spec_.period, soon));
    glance_later();
}

void Certificates::glance_later() {
    timer_.set(std::min(spec_.period, glance_period), [this] { glance(); });
}

void Certificates::glance() {
    const Span jump = jumps_.jumped();
    const bool jumped = std::max(jump, Span{-jump.us}) > jump_worth_a_check;
    if (jumped || check_is_outdated_ || clock::since_boot() >= next_at_ || clock::wall() >= due_at_)
        return check();
    tasks_.run([this, spec = spec_] {
        return std::function<void()>([this, now = stamps_now(spec)] {
            if (now != stamps_) return check();
            glance_later();
        });
    });
}

bool Certificates::etcd_is_refused() const {
    const auto peer = found_.find("peer");
    if (peer == found_.end()) return !complained_.empty();
    const auto ca = found_.find("ca");
    return peer->second.end <= clock::wall() ||
           (ca != found_.end() && ca->second.end <= clock::wall());
}

Finding Certificates::problem() const {
    Finding problem{.topic = Topic::replica,
                    .what = warning().advice,
                    .doing = "the agent tries to renew the certificates every minute",
                    .next_step = {"fix this error, then renew the certificates",
                                  verb_action({"certificates", "rotate"})},
                    .unready = "CertificateExpired"};
    if (const auto peer = found_.find("peer"); peer != found_.end())
        problem.since = peer->second.end;
    if (const auto ca = found_.find("ca"); ca != found_.end() && ca->second.end <= clock::wall()) {
        problem.what = "certificate ca.crt expired " + utc_text(ca->second.end);
        problem.since = ca->second.end;
        problem.doing = "agents never replace the certificate authority automatically";
        problem.next_step = {"stop all replicas, replace the CA, and start the replicas again",
                             finish_ca_rotation()};
    }
    return problem;
}

NextStep Certificates::unfinished_rotation(const std::vector<std::string>& etcd_trusts) const {
    if (is_locking_out_ && ca_stage_)
        return {"a lock-out is unfinished, and the old CA is still trusted; run it again"};
    if (ca_stage_ == pki::Stage::next_is_trusted)
        return {"the CA rotation is unfinished, and the old CA still signs; continue it",
                rotate_ca()};
    if (ca_stage_ == pki::Stage::next_signs)
        return {
            "the old CA is still trusted; once all clients have restarted with the new files, run",
            finish_ca_rotation()};
    if (ca_stage_ == pki::Stage::settled && etcd_trusts.size() > 1)
        return {"etcd still trusts the old CA; finish the CA rotation", finish_ca_rotation()};
    return {};
}

NextStep Certificates::warning() const {
    // etcd reads its certificate at each handshake: without the files new connections fail.
    if (found_.size() < spec_.names.size() && !complained_.empty())
        return {"certificates cannot be read: " + complained_};
    const auto first =
        std::min_element(found_.begin(), found_.end(),
                         [](const auto& a, const auto& b) { return a.second.end < b.second.end; });
    const Instant wall = clock::wall();
    if (ca_is_foreign_)
        return {
            "ca.crt did not sign the certificates in its directory; restore the correct ca.crt"};
    const bool all_last = first == found_.end() || first->second.end > wall + worth_a_warning;
    if (all_last && renewal_needs_person_) return {complained_};
    if (all_last)
        return {client_failure_.empty() ? "" : "a certificate is not renewed: " + client_failure_};
    const Instant end = first->second.end;
    const bool expired = end <= wall;
    // The others end with their CA at the latest, and no agent replaces the CA.
    const auto ca = found_.find("ca");
    const bool by_ca = ca != found_.end() && ca->second.end <= end;
    const std::string what = "certificate " + (by_ca ? "ca" : first->first) + ".crt " +
                             (expired ? "expired " : "expires ") + utc_text(end);
    if (by_ca && expired)
        return {what + "; stop all replicas, replace the CA, and start them again",
                finish_ca_rotation()};
    if (by_ca) return {what + "; replace the CA", rotate_ca()};
    return {what +
            (complained_.empty() ? "; it is being renewed" : "; renewal failed: " + complained_)};
}

}  // namespace quorate::agent
