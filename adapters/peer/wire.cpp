#include "adapters/peer/wire.hpp"

#include <adapters/peer/peers.pb.h>

#include <algorithm>
#include <utility>

#include "adapters/base/files.hpp"
#include "core/base/limits.hpp"
#include "core/rules/site_loss.hpp"
#include "core/wire/peer.hpp"

namespace quorate::peer {
namespace {

constexpr std::size_t listed_max = 200;  // characters

// Whether one comparison of the maximum number of replicas can have this result.
bool is_possible(const ContentFound& found) {
    return found.age.us >= 0 &&
           std::max(found.doubted.size(), found.agreed.size()) <= limits::replicas_max;
}

bool is_possible(const PeerReport& report) {
    const auto is_replica = [](const auto& entry) {
        return entry.first.value < limits::replicas_max;
    };
    return std::all_of(report.others.begin(), report.others.end(), is_replica) &&
           (!report.sync_time || (*report.sync_time >= Span{} && *report.sync_time <= hours(24))) &&
           (!report.content || is_possible(*report.content)) &&
           (report.site.empty() || is_site_name(report.site)) &&
           (!report.reach || report.reach->voters.size() <= limits::replicas_max * 2);
}

Result<std::string> read_pem(const std::filesystem::path& path) {
    auto text = QUORATE_TRY(read_file(path));
    if (!text || text->empty())
        return refused(
            "this agent TLS file is missing or empty; restart Quorate there, which creates it",
            path);
    return std::move(*text);
}

}  // namespace

std::string to_wire(const SignedReport& signed_report) {
    v1::SignedReport message;
    message.set_from(signed_report.from.value);
    message.set_to(signed_report.to.value);
    message.set_report(wire::encode(signed_report.report));
    message.set_session(signed_report.session);
    message.set_answers(signed_report.answers);
    message.set_taken(signed_report.taken);
    return message.SerializeAsString();
}

std::optional<SignedReport> from_wire(std::string_view bytes) {
    v1::SignedReport message;
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
    auto report = wire::decode_report(message.report());
    if (!report || !is_possible(*report)) return std::nullopt;
    return SignedReport{{message.from()},  {message.to()},    std::move(*report),
                        message.session(), message.answers(), message.taken()};
}

std::string to_wire(const HashRequest& request) {
    v1::HashRequest message;
    message.set_id(request.id);
    message.set_member_id(request.member.value);
    message.set_revision(request.revision.value);
    return message.SerializeAsString();
}

std::string to_wire(const HashProgress& progress) {
    const ContentHash hash = progress.value_or(ContentHash{});
    v1::HashProgress message;
    message.set_has_ended(progress.has_value());
    message.set_answered(hash.answered);
    message.set_revision(hash.revision.value);
    message.set_compact_revision(hash.compact_revision.value);
    message.set_hash(hash.hash);
    return message.SerializeAsString();
}

Result<HashRequest> hash_request_in(std::string_view bytes) {
    v1::HashRequest message;
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
        return refused("the request is not one for a hash", "");
    return HashRequest{message.id(), {message.member_id()}, {message.revision()}};
}

Result<HashProgress> hash_progress_in(std::string_view bytes) {
    v1::HashProgress message;
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
        return refused("the response is not a hash", "");
    if (!message.has_ended()) return HashProgress();
    return HashProgress(ContentHash{{},
                                    message.answered(),
                                    {message.revision()},
                                    {message.compact_revision()},
                                    message.hash()});
}

static Result<Pem> read(const Files& files, End end) {
    auto ca = QUORATE_TRY(read_pem(files.ca));
    auto cert = QUORATE_TRY(read_pem(files.cert));
    auto key = QUORATE_TRY(read_pem(files.key));
    if (!belong_together(cert, key))
        return refused("the key does not match its certificate; restore the matching key",
                       files.key);
    if (const auto distrusted = distrust(cert, ca, end))
        return refused(distrusted->cause + ": " + meaning_of(distrusted->doubt), files.cert);
    if (const auto& admissions = files.server_keys.admissions; !admissions.empty())
        cert += QUORATE_TRY(read_pem(admissions));
    return Pem{std::move(ca), std::move(cert), std::move(key)};
}

Result<bool> CurrentPem::refresh() {
    auto now = stamps_of({files_.ca, files_.cert, files_.key});
    if (pem_ && now == stamps_) return false;
    auto fresh = read(files_, end_);
    if (!fresh && !pem_) return std::unexpected(fresh.error());
    if (!fresh) return false;
    pem_ = std::move(*fresh);
    stamps_ = std::move(now);
    return true;
}

std::string listed(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names)
        text += (text.empty() ? "" : ", ") + name;
    if (text.size() > listed_max) text = text.substr(0, listed_max) + "...";
    return text.empty() ? "a certificate without names" : text;
}

std::string in_words(const Distrust& distrusted, const std::vector<std::string>& names) {
    return listed(names) + " (" + distrusted.cause + "): " + meaning_of(distrusted.doubt);
}

}  // namespace quorate::peer
