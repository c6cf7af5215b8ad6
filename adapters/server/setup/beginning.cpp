#include "adapters/server/setup/beginning.hpp"

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/random.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/seed/restored_data.hpp"
#include "adapters/server/setup/generations.hpp"
#include "core/base/limits.hpp"

namespace quorate::machine {
namespace {

// It does not name the source: a repeated `up --from` may give another one to the same operation.
constexpr const char* beginning_title = "restore of the data that the cluster begins with";

std::filesystem::path beginning_folder(const Layout& layout) {
    return layout.cluster() / "beginning";
}

// The operation of an earlier `up --from` may still be in the record, and would install it.
Result<void> delete_prepared_beginning(const Layout& layout) {
    return agent::delete_abandoned_restores({layout.replica(Ordinal{0})}, OperationId{}, Span{});
}

}  // namespace

Result<void> check_volumes_are_empty(const Layout& layout) {
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::filesystem::path root = layout.of_replica(Ordinal{i}).replica(Ordinal{i});
        if (present(root) && QUORATE_TRY(disk::examine({root})).shape != DiskShape::empty)
            return refused("already contains data; use another --dir, or move that data away first",
                           root);
    }
    return {};
}

Beginning beginning_in(const Layout& layout) {
    if (!present(beginning_folder(layout))) return Beginning::none;
    // A volume that cannot be examined is not known to hold data.
    if (const auto empty = check_volumes_are_empty(layout);
        !empty && empty.error().kind == FailureKind::refused)
        return Beginning::needless;
    return agent::is_staged(beginning_folder(layout)) ? Beginning::staged : Beginning::incomplete;
}

Result<agent::RestoreSource> source_for(const Layout& layout, const Setup& setup,
                                        agent::RestoreSource source) {
    source.etcd = etcd_of(setup, Ordinal{0});
    const auto adopted = QUORATE_TRY(agent::read_owners_etcd(layout));
    source.quota = agent::quota_in_force(agent::arguments_in_force(setup.choices, adopted));
    source.tls = setup.tls;
    source.is_adopted = adopted.has_value();
    return source;
}

Result<void> announce_beginning(const Layout& layout) {
    QUORATE_TRY(agent::Staging::begin_in(beginning_folder(layout)));
    return delete_prepared_beginning(layout);
}

Result<std::string> stage_beginning(const Layout& layout, const Setup& setup,
                                    const agent::RestoreSource& source, const Warn& warn) {
    const agent::RestoreSource completed = QUORATE_TRY(source_for(layout, setup, source));
    const auto etcd = QUORATE_TRY(process::find_etcd(completed.etcd));
    QUORATE_TRY(agent::restore_tool(etcd.path, etcd.version));
    const disk::Volume volume{layout.replica(Ordinal{0})};
    const agent::Staging staging = QUORATE_TRY(agent::Staging::begin_in(beginning_folder(layout)));
    return stage_source(staging, volume, completed, Revision{}, warn);
}

Result<Revision> stage_copy_as_beginning(
    const Layout& layout, const std::string& title,
    const std::function<Result<void>(const std::filesystem::path&)>& write,
    const std::optional<BackupOwner>& parent) {
    const Setup setup = QUORATE_TRY(kept_setup(layout));
    const agent::RestoreSource target = QUORATE_TRY(source_for(layout, setup, {title, ""}));
    const auto etcd = QUORATE_TRY(process::find_etcd(target.etcd));
    QUORATE_TRY(agent::restore_tool(etcd.path, etcd.version));
    const agent::Staging staging = QUORATE_TRY(agent::Staging::begin_in(beginning_folder(layout)));
    QUORATE_TRY(write(staging.snapshot()));
    const auto content = QUORATE_TRY(revisions::read_content(staging.snapshot()));
    agent::SourceFacts facts{.title = title, .keeps_revisions = true};
    if (parent)
        facts.ancestry =
            with_parent({*parent, content.revision, content.revision},
                        backup::ancestry_in(content.ancestry, parent->lineage, parent->epoch));
    QUORATE_TRY(staging.commit({{layout.replica(Ordinal{0})}, target.quota, target.tls}, facts));
    return content.revision;
}

Result<void> drop_beginning(const Layout& layout) {
    QUORATE_TRY(delete_prepared_beginning(layout));
    return remove_tree(beginning_folder(layout));
}

agent::RestoreSpec restore_spec_of(const Layout& layout, Ordinal self) {
    agent::RestoreSpec restore{.program = own_program(), .beginning = beginning_folder(layout)};
    if (self != Ordinal{0} || !present(restore.beginning)) return restore;
    restore.begins_with = beginning_title;
    // The record may name members that will never report. A new server has no other volumes, and
    // all volumes of `quorate up` can be seen, so it is known that no member serves.
    if (agent::is_staged(restore.beginning) && check_volumes_are_empty(layout))
        restore.request = Operation{new_operation_id(), Epoch{}, OperationStage::open,
                                    beginning_title,    "",      Restore{self, false, true}};
    return restore;
}

}  // namespace quorate::machine
