// KubectlRemote::restores(). A pod's volume is written by `quorate restore receive` in that pod. No
// plan is kept, so `apply` repeats the plan's options.
#include <fstream>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/object_store/packing.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/remote/owners_pods.hpp"
#include "tools/quorate/restore/restores.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr Span upload_deadline = hours(1);

Result<void> pack_file(const fs::path& from, const fs::path& to) {
    std::ifstream in(from, std::ios::binary);
    const auto out = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    store::Packer packer([&](std::string_view bytes) { return out->write(bytes); });
    std::vector<char> piece(1 << 20);
    while (in) {
        in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
        QUORATE_TRY(packer.write({piece.data(), static_cast<std::size_t>(in.gcount())}));
    }
    QUORATE_TRY(packer.finish());
    return out->finish_unsynced();
}

class KubectlRestores final : public Restores {
  public:
    KubectlRestores(const Remote& remote, const kubectl::Cluster& cluster)
        : remote_(remote), cluster_(cluster) {}

    Result<std::optional<ClusterRecord>> record() const override { return cluster_.record(); }

    Result<Source> reach(Source source) const override {
        if (const auto known = record().value_or(std::nullopt); known && is_founded(*known))
            source.asker = {known->lineage, known->epoch, known->cluster_id, known->home};
        source.is_adopted = runs_owners_etcd(cluster_);
        source.tls = !source.is_adopted;
        QUORATE_TRY(reach_store(cluster_, source.place));
        return source;
    }

    Result<std::string> keep_plan(const PlannedRestore& planned) const override {
        const Source& source = planned.plan.source;
        std::string verb = "restore apply " + source.place;
        if (!source.name.empty()) verb += " --snapshot " + source.name;
        if (source.moment.revision.value != 0)
            verb += " --revision " + std::to_string(source.moment.revision.value);
        if (!source.timeline.empty()) verb += " --timeline " + source.timeline;
        const auto signers = QUORATE_TRY(signers_of(source));
        for (const std::string& key : signers)
            verb += " --signed-by " + key;
        if (!source.private_key.empty()) verb += " --identity " + source.private_key;
        verb += accept_loss_option(source.accepted_losses) + " --approve " + planned.plan.token;
        return remote_.command(verb, partial_restore_options(planned.partial));
    }

    Result<PlannedRestore> kept_plan() const override {
        return bad_input("no plan is kept; run the command of the plan");
    }

    Result<void> upload(const UploadPlace& place, OperationId id,
                        const RestorePlan& plan) const override {
        const Scratch packed(plan.source.place + ".packed");
        QUORATE_TRY(pack_file(plan.source.place, packed.path()));
        kubectl::Words words{"quorate",
                             "restore",
                             "receive",
                             "--operation=" + std::to_string(id.value),
                             "--quota=" + std::to_string(place.quota.value),
                             "--served=" + std::to_string(plan.served.value),
                             "--parents",
                             backup::to_json(plan.source.ancestry)};
        if (const Consent& consent = plan.source.accepted_losses; !consent.empty())
            words.insert(words.end(), {"--accept-loss", words_of(consent)});
        const auto pod = cluster_.pod(place.seed);
        const auto reply = QUORATE_TRY(cluster_.send(pod, words, packed.path(), upload_deadline));
        if (reply.empty()) return {};
        Failure failure = questions::failure_in_reply(reply);
        failure.where = pod.name;  // instead of a path inside of it
        return std::unexpected(failure);
    }

  private:
    const Remote& remote_;
    const kubectl::Cluster& cluster_;
};

}  // namespace

Result<std::unique_ptr<Restores>> KubectlRemote::restores(const std::string&) const {
    return std::make_unique<KubectlRestores>(*this, cluster_);
}

}  // namespace quorate::cli
