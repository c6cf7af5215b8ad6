#include "tools/quorate/restore/beginning.hpp"

#include "adapters/base/files.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/seed/restored_data.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/etcd_binary.hpp"
#include "tools/cli/own_program.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

// It does not name the source: a repeated `up --from` may give another one to the same operation.
constexpr const char* beginning_title = "restore of the snapshot of quorate up --from";

std::filesystem::path beginning_folder(const machine::Layout& layout) {
    return layout.cluster() / "beginning";
}

// The operation of an earlier `up --from` may still be in the record, and would install it.
Result<void> delete_prepared_beginning(const machine::Layout& layout) {
    return agent::delete_abandoned_restores({layout.replica(Ordinal{0})}, OperationId{}, Span{});
}

}  // namespace

Result<void> check_volumes_are_empty(const machine::Layout& layout) {
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::filesystem::path root = layout.replica(Ordinal{i});
        if (present(root) && QUORATE_TRY(disk::examine({root})).shape != DiskShape::empty)
            return refused("already contains data; use another --dir, or move that data away first",
                           root);
    }
    return {};
}

std::string command_to_begin_again(const machine::Layout& layout, const std::string& store) {
    const std::string dir = in_dir(layout);
    return "quorate down" + dir + " && quorate up --detach" + dir + " --from " + as_word(store);
}

Beginning beginning_in(const machine::Layout& layout) {
    if (!present(beginning_folder(layout))) return Beginning::none;
    // A volume that cannot be examined is not known to hold data.
    if (const auto empty = check_volumes_are_empty(layout);
        !empty && empty.error().kind == FailureKind::refused)
        return Beginning::needless;
    return agent::is_staged(beginning_folder(layout)) ? Beginning::staged : Beginning::incomplete;
}

Result<void> announce_beginning(const machine::Layout& layout) {
    QUORATE_TRY(agent::Staging::begin_in(beginning_folder(layout)));
    return delete_prepared_beginning(layout);
}

Result<std::string> stage_beginning(const machine::Layout& layout, const Source& source) {
    const Source completed = QUORATE_TRY(source_for(layout, source));
    const auto etcd = QUORATE_TRY(find_etcd(completed.etcd));
    QUORATE_TRY(agent::restore_tool(etcd.path, etcd.version));
    const disk::Volume volume{layout.replica(Ordinal{0})};
    const agent::Staging staging = QUORATE_TRY(agent::Staging::begin_in(beginning_folder(layout)));
    return stage(staging, volume, completed, Revision{});
}

Result<void> drop_beginning(const machine::Layout& layout) {
    QUORATE_TRY(delete_prepared_beginning(layout));
    return remove_tree(beginning_folder(layout));
}

agent::RestoreSpec restore_on_one_machine(const machine::Layout& layout, Ordinal self) {
    agent::RestoreSpec restore{.program = own_program(), .beginning = beginning_folder(layout)};
    if (self != Ordinal{0} || !present(restore.beginning)) return restore;
    restore.begins_with = beginning_title;
    // The record may name members that will never report. Here all volumes can be seen, so it is
    // known that none of them serves.
    if (agent::is_staged(restore.beginning) && check_volumes_are_empty(layout))
        restore.request = Operation{new_operation_id(), Epoch{}, OperationStage::open,
                                    beginning_title,    "",      Restore{self, false, true}};
    return restore;
}

}  // namespace quorate::cli
