#include "adapters/places/pod/installation.hpp"

#include <algorithm>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/base/set_aside.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/kube/objects.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/places/pod/beginning.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "core/rules/former_installation.hpp"

namespace quorate::pod {
namespace {

namespace fs = std::filesystem;

constexpr const char* installation_key = "quorate/installation";
constexpr const char* choice_key = "quorate/former-data";
constexpr const char* installation_file = "installation";
// The folder of vCluster's volume that is the agent's /data.
constexpr const char* agents_folder = "quorate";

fs::path mark_of_volume() { return fs::path(kube::pod_data_dir) / installation_file; }
fs::path note_of_checked_pod() { return fs::path(kube::pod_run_dir) / "installation-checked"; }

std::string mark_text(const InstallationMark& mark) {
    return mark.holder + " " + mark.installation.statefulset + " " + mark.installation.service;
}

std::optional<InstallationMark> parse_mark(const std::string& text) {
    InstallationMark mark;
    std::istringstream words(text);
    if (!(words >> mark.holder >> mark.installation.statefulset)) return std::nullopt;
    words >> mark.installation.service;
    return mark;
}

std::string uid_of(const kube::Json& object) { return text_field(object, "/metadata/uid"); }
// These times are from the API server's clock, and sort as text.
std::string creation_of(const kube::Json& object) {
    return text_field(object, "/metadata/creationTimestamp");
}

FormerDataChoice choice_in(const kube::Json& statefulset) {
    const std::string word = kube::annotation_of(statefulset, choice_key);
    if (word == "keep") return FormerDataChoice::keep;
    return word == "set-aside" ? FormerDataChoice::set_aside : FormerDataChoice::none;
}

struct InstallationObjects {
    InstallationFacts facts;
    std::string installed_at;
    std::string claim_uid;
    kube::Json ca_secret;  // null: there is none
};

Result<InstallationObjects> read_installation(const kube::Client& client, const Pod& pod) {
    const kube::Names& names = pod.names;
    const auto read = [&](const char* kind, const std::string& name) {
        return kube::read_object(client, {"v1", kind, names.space, name});
    };
    const kube::Resource set = kube::statefulset_of(names);
    const kube::Json statefulset = QUORATE_TRY(kube::read_object(client, set));
    if (statefulset.is_null()) return unavailable("does not exist", to_text(set));
    const kube::Json service = QUORATE_TRY(read("services", names.statefulset));
    const kube::Json claim = QUORATE_TRY(read("persistentvolumeclaims", "data-" + pod.name()));
    InstallationObjects seen{{.installation = {uid_of(statefulset), uid_of(service)},
                              .was_changed = number_field(statefulset, "/metadata/generation") > 1,
                              .choice = choice_in(statefulset),
                              .is_first_replica = pod.self == Ordinal{0}},
                             creation_of(statefulset),
                             uid_of(claim),
                             {}};
    if (!service.is_null()) seen.installed_at = std::min(seen.installed_at, creation_of(service));
    const auto remains = [&](const kube::Json& holder, const std::string& text) {
        return Remains{uid_of(holder), parse_mark(text), creation_of(holder) < seen.installed_at};
    };
    const auto mark = read_file(mark_of_volume()).value_or(std::nullopt);
    if (mark || present(fs::path(kube::pod_data_dir) / "identity"))
        seen.facts.volume = remains(claim, mark.value_or(""));
    seen.ca_secret = QUORATE_TRY(kube::read_object(client, kube::ca_secret_of(names)));
    // Without the Secret, the record alone would keep a new CA from being made.
    const kube::Json shared =
        QUORATE_TRY(seen.ca_secret.is_null() ? kube::read_object(client, kube::record_of(names))
                                             : Result<kube::Json>(seen.ca_secret));
    if (!shared.is_null())
        seen.facts.authority = remains(shared, kube::annotation_of(shared, installation_key));
    return seen;
}

// Remains without a mark would pass for those of this installation after a change of its values.
Result<void> mark_as_former(const kube::Client& client, const Pod& pod,
                            const InstallationObjects& seen) {
    const InstallationFacts& facts = seen.facts;
    const auto needs_mark = [&](const std::optional<Remains>& remains) {
        return is_of_former_installation(remains, facts) && !remains->mark;
    };
    const Installation unknown{"unknown", "unknown"};
    if (needs_mark(facts.volume))
        QUORATE_TRY(replace_file(mark_of_volume(), mark_text({unknown, seen.claim_uid})));
    if (seen.ca_secret.is_null() || !needs_mark(facts.authority)) return {};
    return kube::annotate(client, kube::ca_secret_of(pod.names), seen.ca_secret, installation_key,
                          mark_text({unknown, uid_of(seen.ca_secret)}));
}

// vCluster's own files go too: it would take its former CA from them. The mark goes last, so the
// next start completes what a crash has interrupted. A rename cannot cross mounts, so all paths
// are those of the whole volume.
Result<fs::path> set_whole_volume_aside(const fs::path& volume) {
    const fs::path own = volume / agents_folder;
    const fs::path all = own / "set-aside";
    QUORATE_TRY(make_directory(all));
    const fs::path folder =
        all / QUORATE_TRY(free_name(all, {}, "former-installation", clock::wall()));
    QUORATE_TRY(make_directory(folder / "vcluster"));
    for (const std::string& name : QUORATE_TRY(names_in(volume)))
        if (name != agents_folder)
            QUORATE_TRY(move_durably(volume / name, folder / "vcluster" / name));
    if (present(own / "etcd" / "member"))
        QUORATE_TRY(move_durably(own / "etcd" / "member", folder / "member"));
    for (const std::string& name : QUORATE_TRY(names_in(own)))
        if (own / name != all && name != installation_file)
            QUORATE_TRY(move_durably(own / name, folder / name));
    if (present(own / installation_file))
        QUORATE_TRY(move_durably(own / installation_file, folder / installation_file));
    return folder;
}

// The volumes have copies of these objects. The Secret of the CA goes last, because it has the
// mark. The agents renew the clients' Secrets, since another CA has signed those.
Result<void> remove_former_objects(const kube::Client& client, const Pod& pod,
                                   const std::string& installed_at) {
    const kube::Names& names = pod.names;
    // vCluster's Secret outlives its Service where vCluster sets no owners. One that a person has
    // prepared for this installation lacks the label.
    const kube::Resource certificates{"v1", "secrets", names.space, names.statefulset + "-certs"};
    const kube::Json secret = QUORATE_TRY(kube::read_object(client, certificates));
    if (text_field(secret, "/metadata/labels/app") == "vcluster" &&
        creation_of(secret) < installed_at)
        QUORATE_TRY(kube::remove_object(client, certificates));
    for (const kube::Resource& resource :
         {kube::backup_key_secret_of(names), kube::record_of(names), kube::ca_secret_of(names)})
        QUORATE_TRY(kube::remove_object(client, resource));
    const auto after = QUORATE_TRY(read_installation(client, pod)).facts;
    if (!is_of_former_installation(after.authority, after)) return {};
    return unavailable("or the record is still being deleted", to_text(kube::ca_secret_of(names)));
}

std::unexpected<Failure> question_about_former_data(const kube::Names& names) {
    const std::string command = "kubectl --namespace " + names.space +
                                " annotate --overwrite statefulset " + names.statefulset + " " +
                                choice_key + "=";
    return refused(
        "has found the data and the CA of a deleted virtual cluster of this name. To "
        "begin empty, with a new CA and that data set aside, run " +
            command +
            "set-aside; to go on with that data, which its former users can then "
            "reach again, run " +
            command + "keep; the pods follow within five minutes",
        "the virtual cluster " + names.statefulset);
}

}  // namespace

Result<void> check_installation(const kube::Client& client, const Pod& pod, const Warn& warn) {
    if (!vcluster_volume() || present(note_of_checked_pod())) return {};
    const bool may_start = await_answer(warn, [&]() -> Result<bool> {
        for (;;) {
            const InstallationObjects seen = QUORATE_TRY(read_installation(client, pod));
            QUORATE_TRY(mark_as_former(client, pod, seen));
            switch (next_installation_step(seen.facts)) {
                case InstallationStep::start:
                    return true;
                case InstallationStep::ask_person:
                    return false;
                case InstallationStep::set_volume_aside:
                    warn("the data of the deleted virtual cluster is now in " +
                         QUORATE_TRY(set_whole_volume_aside(*vcluster_volume())).string());
                    break;
                case InstallationStep::remove_authority:
                    QUORATE_TRY(remove_former_objects(client, pod, seen.installed_at));
                    break;
                case InstallationStep::await_first_replica:
                    return unavailable("has yet to remove the CA of the deleted virtual cluster",
                                       pod.names.statefulset + "-0");
            }
        }
    });
    if (may_start) return {};
    return question_about_former_data(pod.names);
}

Result<void> mark_installation(const kube::Client& client, const Pod& pod, const Warn& warn) {
    if (!vcluster_volume() || present(note_of_checked_pod())) return {};
    InstallationMark own;
    await_answer(warn, [&]() -> Result<bool> {
        const InstallationObjects seen = QUORATE_TRY(read_installation(client, pod));
        own = {seen.facts.installation, seen.claim_uid};
        if (!seen.ca_secret.is_null())
            QUORATE_TRY(kube::annotate(client, kube::ca_secret_of(pod.names), seen.ca_secret,
                                       installation_key,
                                       mark_text({own.installation, uid_of(seen.ca_secret)})));
        return true;
    });
    // A full disk must not keep etcd from starting. The Secret has the mark too.
    if (read_file(mark_of_volume()).value_or(std::nullopt) != mark_text(own))
        if (const auto marked = replace_file(mark_of_volume(), mark_text(own)); !marked)
            warn(text_of(marked.error()));
    return replace_file(note_of_checked_pod(), "");
}

}  // namespace quorate::pod
