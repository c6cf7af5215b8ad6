#include "adapters/kube/pki.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/own_secret.hpp"

namespace quorate::kube {
namespace {

namespace fs = std::filesystem;

using pki::Ca;

struct Kept {
    const char* key;
    std::string Ca::*text;
};
constexpr std::array<Kept, 2> always{{{"ca.crt", &Ca::certificates}, {"ca.key", &Ca::key}}};
constexpr std::array<Kept, 3> at_times{{{"ca-next.key", &Ca::next_key},
                                        {"ca-former.crt", &Ca::former},
                                        {"ca-former.key", &Ca::former_key}}};
constexpr const char* revision_key = "ca-revision";
constexpr const char* lock_out_key = "ca-lock-out";

std::optional<std::string> text_at(const Json& data, const char* key) {
    const auto value = data.find(key);
    return value != data.end() && value->is_string() ? from_base64(value->get<std::string>())
                                                     : std::nullopt;
}

bool is_silent(const Result<Answer>& answer) {
    return !answer || (!answer->ok() && answer->status != 404);
}

Result<std::optional<Ca>> ca_from(const Result<Answer>& answer, const Resource& resource) {
    if (!answer) return std::unexpected(answer.error());
    if (lacks_data(*answer)) return std::optional<Ca>();
    if (!answer->ok()) return std::unexpected(failure_of(*answer, resource));
    auto ca = QUORATE_TRY(ca_in(answer->body, to_text(resource)));
    return std::optional(std::move(ca));
}

// A volume with an earlier step of the same CA takes this one. A volume with a later step
// keeps it, because the Secret is an old copy.
Result<bool> is_to_be_taken(const fs::path& dir, const std::optional<Ca>& own, const Ca& in_secret,
                            const Resource& resource) {
    if (own == in_secret) return false;
    if (!own || pki::follows(in_secret, *own)) return true;
    if (pki::follows(*own, in_secret)) return false;
    return refused("belongs to a different certificate authority than " + to_text(resource) +
                       "; restore the Secret that this volume was created with, or move this "
                       "directory elsewhere to use the new CA. If the volume is left from a "
                       "cluster whose data you have deleted, delete its claim and the pod too",
                   dir);
}

Result<void> take(const fs::path& dir, const std::optional<Ca>& own, const Ca& in_secret,
                  const Resource& resource) {
    if (!QUORATE_TRY(is_to_be_taken(dir, own, in_secret, resource))) return {};
    return pki::write_ca(dir, in_secret);
}

}  // namespace

Result<Ca> ca_in(const Json& secret, const std::string& where) {
    Ca ca;
    const Json& data = field(secret, "/data");
    for (const Kept& kept : always) {
        auto text = text_at(data, kept.key);
        if (!text || text->empty())
            return refused("is missing or not base64; restore the Secret from a copy",
                           where + ", data." + kept.key);
        ca.*kept.text = std::move(*text);
    }
    for (const Kept& kept : at_times)
        ca.*kept.text = text_at(data, kept.key).value_or("");
    ca.revision = std::strtoull(text_at(data, revision_key).value_or("").c_str(), nullptr, 10);
    ca.lock_out = std::strtoull(text_at(data, lock_out_key).value_or("").c_str(), nullptr, 10);
    return ca;
}

Json data_of(const Ca& ca) {
    Json data = {{revision_key, to_base64(std::to_string(ca.revision))}};
    const auto add = [&](const Kept& kept) {
        if (!(ca.*kept.text).empty()) data[kept.key] = to_base64(ca.*kept.text);
    };
    std::for_each(always.begin(), always.end(), add);
    std::for_each(at_times.begin(), at_times.end(), add);
    if (ca.lock_out != 0) data[lock_out_key] = to_base64(std::to_string(ca.lock_out));
    return data;
}

Resource ca_secret_of(const Names& names) {
    return {"v1", "secrets", names.space, names.statefulset + "-etcd-certs"};
}

namespace {

// The members of an existing cluster trust the CA that it was created with. With a second
// one, each member that starts later would be locked out.
Result<void> may_make_ca(const Client& client, const Names& names, Span deadline) {
    const Resource record = record_of(names);
    const auto answer = QUORATE_TRY(client.get(record, Read::quorum, deadline));
    if (answer.status == 404) return {};
    if (!answer.ok()) return std::unexpected(failure_of(answer, record));
    return unavailable(
        "has no CA, but the cluster exists; if it is missing, run kubectl --namespace " +
            names.space + " create secret generic " + ca_secret_of(names).name +
            ". An agent with the CA on its volume fills it within a minute; otherwise restore it "
            "from a copy",
        to_text(ca_secret_of(names)));
}

}  // namespace

Result<CaPlace> ensure_ca(const Client& client, const Names& names, const fs::path& dir,
                          Span deadline, ObjectCache* cache) {
    const Resource resource = ca_secret_of(names);
    const auto own = QUORATE_TRY(pki::read_ca(dir));
    auto answer = read_through(cache, client, resource, deadline);
    if (is_silent(answer) && own) return CaPlace::unknown;
    if (answer && lacks_data(*answer)) {
        if (!own) QUORATE_TRY(may_make_ca(client, names, deadline));
        // If the Secret was lost, it is created again from the CA on this volume.
        const auto ca = QUORATE_TRY(own ? Result<Ca>(*own) : pki::make_ca());
        answer = fill_secret(client, resource, names, *answer, {{"data", data_of(ca)}}, deadline);
        if (answer && answer->status == 404 && own) return CaPlace::only_on_volumes;
        if (answer && answer->status == 404)
            return unavailable(missing_secret(resource).what, to_text(resource));
    }
    const auto in_secret = QUORATE_TRY(ca_from(answer, resource));
    if (!in_secret) return unavailable("was deleted a moment ago", to_text(resource));
    QUORATE_TRY(take(dir, own, *in_secret, resource));
    return CaPlace::in_secret;
}

Result<void> check_ca_secret(const Answer& found, const Names& names, const fs::path& dir) {
    const Resource resource = ca_secret_of(names);
    const auto own = QUORATE_TRY(pki::read_ca(dir));
    if (const auto ca = QUORATE_TRY(ca_from(found, resource)))
        QUORATE_TRY(is_to_be_taken(dir, own, *ca, resource));
    return {};
}

Result<bool> restore_ca(const Client& client, const Names& names, const Ca& ca, Span deadline) {
    const Resource resource = ca_secret_of(names);
    auto answer = client.get(resource, Read::quorum, deadline);
    if (answer && lacks_data(*answer))
        answer = fill_secret(client, resource, names, *answer, {{"data", data_of(ca)}}, deadline);
    const auto in_secret = QUORATE_TRY(ca_from(answer, resource));
    if (!in_secret) return unavailable(missing_secret(resource).what, to_text(resource));
    return *in_secret == ca;
}

Result<void> take_ca(const Client& client, const Names& names, const fs::path& dir, Span deadline) {
    const Resource resource = ca_secret_of(names);
    const auto in_secret =
        QUORATE_TRY(ca_from(client.get(resource, Read::quorum, deadline), resource));
    if (!in_secret) return refused("has no CA; see kubectl quorate status", to_text(resource));
    const auto own = QUORATE_TRY(pki::read_ca(dir));
    return take(dir, own, *in_secret, resource);
}

Result<void> advance_ca(pki::RolloutPoint point, OperationId rollout, const Client& client,
                        const Names& names, const fs::path& dir, Span deadline) {
    const Resource resource = ca_secret_of(names);
    const auto found = client.get(resource, Read::quorum, deadline);
    const auto ca = QUORATE_TRY(ca_from(found, resource));
    if (!ca) return unavailable("has no CA; see kubectl quorate status", to_text(resource));
    const Ca next = QUORATE_TRY(pki::ca_at(point, rollout, *ca));
    if (next != *ca) {
        Json secret = found->body;
        secret["data"] = data_of(next);
        const Answer written = QUORATE_TRY(client.replace(resource, secret, deadline));
        if (written.status == 409) return unavailable("another agent was first", to_text(resource));
        if (!written.ok()) return std::unexpected(failure_of(written, resource));
    }
    return take_ca(client, names, dir, deadline);
}

}  // namespace quorate::kube
