#include "adapters/server/shared_files.hpp"

#include <fstream>

#include "adapters/base/files.hpp"
#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/setup/backup_setup.hpp"

namespace quorate::servers {
namespace {

// Each conflict is a change that another server has made, and there are few of those at a time.
constexpr int change_attempts_max = 8;
constexpr Span file_change_deadline = seconds(10);

machine::SharedTexts texts_in(const consensus::SharedFiles& files) {
    machine::SharedTexts texts;
    for (const consensus::SharedFile& file : files)
        texts[file.name] = file.text;
    return texts;
}

// The record changes often, and a sync of this copy would slow every round.
Result<void> copy_record(const std::optional<ClusterRecord>& record,
                         const std::filesystem::path& file) {
    if (!record) return remove_tree(file);
    const std::string text = QUORATE_TRY(machine::Seal().close(*record));
    const std::string next = file.string() + ".tmp";
    if (!(std::ofstream(next) << text << std::flush) || ::rename(next.c_str(), file.c_str()) != 0)
        return replace_file(file, text);  // which names the cause, and has the reserve
    return {};
}

Result<void> write_config(
    const AskChange& ask, const machine::ConfigChange& change,
    const std::function<consensus::Change(consensus::WriteFiles)>& as_change) {
    consensus::SharedState state = QUORATE_TRY(make_change(ask, consensus::Read{}));
    for (int attempt = 1;; ++attempt) {
        const auto texts = QUORATE_TRY(changed_texts(texts_in(state.files), change, state.record));
        const auto files = QUORATE_TRY(shared_files_of(texts));
        if (files == state.files) return {};
        const auto reply = QUORATE_TRY(ask(as_change({state.files_revision, files})));
        const auto after = state_after(reply);
        if (after) return {};
        if (after.error().kind != FailureKind::refused || !reply.state ||
            attempt == change_attempts_max)
            return std::unexpected(after.error());
        state = *reply.state;
    }
}

}  // namespace

Result<consensus::SharedFiles> shared_files_of(const machine::SharedTexts& texts) {
    consensus::SharedFiles files;
    std::size_t size = 0;
    for (const auto& [name, text] : texts) {
        files.push_back({name, text});
        size += name.size() + text.size();
    }
    if (size > shared_files_size_max)
        return refused("would take " + std::to_string(size) + " bytes, and the limit is " +
                           std::to_string(shared_files_size_max) + "; use shorter values",
                       "the settings and credentials of the cluster");
    return files;
}

// The record comes last, since an agent acts on it and then reads the others.
Result<void> copy_shared_state(const consensus::SharedState& state,
                               const consensus::SharedState* before, const machine::Layout& layout,
                               const std::string& own_etcd) {
    if (before == nullptr || before->files != state.files)
        QUORATE_TRY(copy_texts(texts_in(state.files), layout, own_etcd));
    if (before == nullptr || before->desired != state.desired)
        QUORATE_TRY(machine::write_desired(layout.desired(), state.desired));
    if (before != nullptr && before->record == state.record) return {};
    return copy_record(state.record, layout.record());
}

AskChange through_server(const machine::Layout& layout) {
    return [layout](consensus::Change change) {
        return ask_change(layout, std::move(change), file_change_deadline);
    };
}

Result<consensus::SharedState> make_change(const AskChange& ask, consensus::Change change) {
    return state_after(QUORATE_TRY(ask(std::move(change))));
}

Result<void> change_shared_config(const AskChange& ask, const machine::ConfigChange& change) {
    return write_config(ask, change, [](consensus::WriteFiles write) { return write; });
}

Result<std::optional<consensus::WriteFiles>> completed_files(
    const consensus::SharedState& state, const std::vector<std::string>& tls_names) {
    bool is_changed = false;
    const auto complete = [&](machine::SharedConfig& config, const auto&) {
        const machine::SharedConfig before = config;
        for (const std::string& name : tls_names)
            if (("\n" + config.tls_names).find("\n" + name + "\n") == std::string::npos)
                config.tls_names += name + "\n";
        if (config.backup &&
            machine::holds_identity_by_default(*config.backup, !config.adopted.empty()))
            config.backup->with_identity = true;
        is_changed = config != before;
        return Result<void>();
    };
    const auto texts =
        QUORATE_TRY(machine::changed_texts(texts_in(state.files), complete, state.record));
    if (!is_changed) return std::nullopt;
    return consensus::WriteFiles{state.files_revision, QUORATE_TRY(shared_files_of(texts))};
}

Result<void> begin_lock_out(const AskChange& ask, const std::vector<consensus::ServerId>& untrusted,
                            const Operation& restarts) {
    const auto change = [&](machine::SharedConfig& config, const auto&) -> Result<void> {
        if (id_for(pki::CaRollout::lock_out, config.ca, restarts.id.value) != restarts.id)
            return refused("the CA has just changed; run the command again", "");
        config.token.clear();
        for (const OperationId id : {restarts.id, std::get<Rollout>(restarts.what).next})
            config.generations[id] = {{}, clock::wall()};
        return {};
    };
    return write_config(ask, change, [&](consensus::WriteFiles write) {
        return consensus::LockOut{untrusted, std::move(write), restarts, random_number()};
    });
}

}  // namespace quorate::servers
