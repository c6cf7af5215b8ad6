// ServerRemote::restores(): the volumes are folders, and the plan is kept beside them.
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/generations.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/restore/restores.hpp"
#include "tools/quorate/restore/stored_selection.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

class ServerRestores final : public Restores {
  public:
    ServerRestores(const ServerRemote& remote, machine::Setup setup)
        : remote_(remote), layout_(remote.layout()), setup_(std::move(setup)) {}

    Result<std::optional<ClusterRecord>> record() const override {
        return machine::read_record(layout_.record());
    }

    Result<Source> reach(Source source) const override {
        use_remembered_variables(layout_, source.place);
        source.asker = former_owner(layout_);
        source.workplace = layout_.root();
        // `apply` may run in another directory.
        for (std::string* path : {&source.place, &source.private_key})
            if (!path->empty() && !store::is_url(*path) && present(*path))
                *path = fs::absolute(*path);
        return source_for(layout_, setup_, source);
    }

    fs::path spool() const override { return newest_spool(layout_); }

    Result<void> check_size(const fs::path& snapshot) const override {
        const Bytes quota = QUORATE_TRY(source_for(layout_, setup_, {})).quota;
        Ordinal first{0};
        while (!remote_.is_here(first))
            ++first.value;
        QUORATE_TRY(agent::check_size({{layout_.replica(first)}, quota, setup_.tls}, snapshot));
        return {};
    }

    // The snapshot is read once more before etcd stops, etcd reads all of it when it starts, and
    // each other replica gets a copy. To that add two waits of etcd: a leader that is stopped with
    // all others looks so long for a successor (v3.6.0 server/config/config.go ReqTimeout), and
    // voters must have been connected for 5 s before it adds a member
    // (docs/etcd-facts.md#adding-a-member).
    std::optional<RestoreTime> expected_time(const RestorePreview& preview) const override {
        const auto desired = machine::read_desired(layout_.desired()).value_or(std::nullopt);
        const std::uint32_t others = desired && desired->size() > 1 ? desired->size() - 1 : 0;
        const Span away = preview.read + (others > 0 ? seconds(7) : Span{});
        return RestoreTime{away, preview.read + away + (preview.copied + seconds(5)) * others};
    }

    bool restarts_control_plane() const override {
        return present(kubeadm::settings_file(layout_));
    }

    Result<std::string> keep_plan(const PlannedRestore& planned) const override {
        if (const auto earlier = read_restore_plan(layout_);
            earlier && earlier->token != planned.plan.token)
            std::cerr << "this plan replaces the one with the id " << earlier->token << std::endl;
        if (planned.partial.is_partial()) QUORATE_TRY(write_selection(layout_, planned.partial));
        QUORATE_TRY(write_restore_plan(layout_, planned.plan));
        // Root opens only what a person names, never what a plan in this directory says.
        const Source& source = planned.plan.source;
        const std::string file = source.place.substr(source.place.starts_with("file://") ? 7 : 0);
        std::string command = "quorate restore apply";
        if (is_kept_open(file)) command += " " + as_word(source.place);
        if (is_kept_open(source.private_key))
            command += " --identity " + as_word(source.private_key);
        return command + " --approve " + planned.plan.token + in_dir(layout_);
    }

    // The plan stays, so that the command can be repeated however far it came.
    Result<PlannedRestore> kept_plan() const override {
        const auto plan = QUORATE_TRY(as_input(read_restore_plan(layout_)));
        use_remembered_variables(layout_, plan.source.place);
        if (!is_partial_restore(plan)) return PlannedRestore{plan};
        const auto partial = QUORATE_TRY(as_input(read_selection(layout_)));
        return PlannedRestore{plan, partial};
    }

    bool can_upload_to(Ordinal replica) const override {
        return remote_.is_here(replica) || layout_.is_of_up();
    }

    Result<void> upload(const UploadPlace& place, OperationId id,
                        const RestorePlan& plan) const override {
        Source source = QUORATE_TRY(source_for(layout_, setup_, plan.source));
        source.quota = place.quota;
        const disk::Volume volume{layout_.of_replica(place.seed).replica(place.seed)};
        const auto staging = agent::Staging::begin_upload(volume, id);
        const auto staged = staging ? stage_source(*staging, volume, source, plan.served, warn)
                                    : std::unexpected(staging.error());
        if (staged) return {};
        return std::unexpected(agent::as_failure_of_upload(staged.error(), volume));
    }

  private:
    const ServerRemote& remote_;
    const machine::Layout& layout_;
    const machine::Setup setup_;
};

}  // namespace

Result<std::unique_ptr<Restores>> ServerRemote::restores(const std::string&) const {
    QUORATE_TRY(check_owner());
    machine::Setup setup = QUORATE_TRY(kept_setup(layout()));
    return std::make_unique<ServerRestores>(*this, std::move(setup));
}

}  // namespace quorate::cli
