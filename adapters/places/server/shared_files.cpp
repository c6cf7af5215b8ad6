#include "adapters/places/server/shared_files.hpp"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <map>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/generations.hpp"
#include "adapters/servers/calls.hpp"

namespace quorate::servers {
namespace {

namespace fs = std::filesystem;
using Texts = std::map<std::string, std::string>;

// Each conflict is a change that another server has made, and there are few of those at a time.
constexpr int change_attempts_max = 8;
constexpr Span file_change_deadline = seconds(10);

// The names of plain files are their paths in the directory.
const machine::Layout relative{""};

// These are no paths: the files of a CA are replaced together (adapters/pki/ca.hpp).
constexpr std::pair<const char*, std::string pki::Ca::*> ca_parts[] = {
    {"ca:certificates", &pki::Ca::certificates},
    {"ca:key", &pki::Ca::key},
    {"ca:next-key", &pki::Ca::next_key},
    {"ca:former", &pki::Ca::former},
    {"ca:former-key", &pki::Ca::former_key}};
constexpr const char* ca_revision = "ca:revision";

std::vector<fs::path> fixed_paths() {
    return {relative.setup(),           relative.name(),
            relative.token(),           relative.pki() / pki::signing_key_file,
            relative.tls_names(),       backup_settings_file(relative),
            relative.adopted_members(), migration::MigrationFiles(relative.cluster()).claim()};
}

fs::path generations_path() { return relative.cluster() / "generations"; }
fs::path generation_path(const fs::path& id) { return generations_path() / id / "change.json"; }

// A name comes from another machine, and must not lead anywhere else.
bool is_shared_path(const fs::path& path) {
    const auto is_plain = [](const fs::path& name) {
        return !name.empty() && !name.native().starts_with('.');
    };
    const fs::path folder = path.parent_path();
    return std::ranges::count(fixed_paths(), path) > 0 ||
           (folder == backup_credentials_directory(relative) && is_plain(path.filename())) ||
           (path == generation_path(folder.filename()) && is_plain(folder.filename()));
}

Result<Texts> plain_files_in(const machine::Layout& layout) {
    std::vector<fs::path> paths = fixed_paths();
    const auto generations = QUORATE_TRY(names_in(layout.root() / generations_path()));
    for (const std::string& id : generations)
        paths.push_back(generation_path(id));
    const auto credentials = QUORATE_TRY(names_in(backup_credentials_directory(layout)));
    for (const std::string& name : credentials)
        paths.push_back(backup_credentials_directory(relative) / name);
    Texts texts;
    for (const fs::path& path : paths)
        if (auto text = QUORATE_TRY(read_file(layout.root() / path))) texts[path] = *text;
    return texts;
}

Result<void> copy_ca(Texts& texts, const machine::Layout& layout) {
    pki::Ca ca;
    for (const auto& [name, part] : ca_parts)
        ca.*part = texts[name];
    const std::string& revision = texts[ca_revision];
    std::from_chars(revision.data(), revision.data() + revision.size(), ca.revision);
    if (pki::read_ca(layout.pki()).value_or(std::nullopt) == ca) return {};
    return pki::write_ca(layout.pki(), ca);
}

// An agent may read the file at any moment, so it must never be there without an etcd.
Result<std::string> setup_with_etcd(const std::string& shared, const machine::Layout& layout,
                                    const std::string& own_etcd) {
    machine::Setup setup = QUORATE_TRY(machine::parse_setup(shared, layout.setup()));
    if (setup.etcd.empty() || !present(setup.etcd)) setup.etcd = own_etcd;
    return machine::setup_text(setup);
}

// The record changes often, and a sync of this copy would slow every round.
Result<void> copy_record(const std::optional<ClusterRecord>& record, const fs::path& file) {
    if (!record) return remove_tree(file);
    const std::string text = QUORATE_TRY(machine::Seal().close(*record));
    const std::string next = file.string() + ".tmp";
    if (!(std::ofstream(next) << text << std::flush) || ::rename(next.c_str(), file.c_str()) != 0)
        return failed("write", errno, file);
    return {};
}

// nullopt: the change leaves all as it is.
Result<std::optional<consensus::WriteFiles>> try_change(const consensus::SharedState& state,
                                                        const machine::Layout& layout,
                                                        const machine::FileChange& change) {
    const Scratch scratch(scratch_path(layout.root(), "shared"));
    const machine::Layout trial(scratch.path());
    QUORATE_TRY(copy_shared_files(state.files, trial, ""));
    QUORATE_TRY(copy_record(state.record, trial.record()));
    QUORATE_TRY(change(trial));
    consensus::SharedFiles files = QUORATE_TRY(collect_shared_files(trial));
    if (files == state.files) return std::nullopt;
    return consensus::WriteFiles{state.files_revision, std::move(files)};
}

}  // namespace

Result<consensus::SharedFiles> collect_shared_files(const machine::Layout& layout) {
    Texts texts = QUORATE_TRY(plain_files_in(layout));
    const auto ca = QUORATE_TRY(pki::read_ca(layout.pki()));
    if (!ca) return refused("has no CA", layout.pki());
    for (const auto& [name, part] : ca_parts)
        texts[name] = (*ca).*part;
    texts[ca_revision] = std::to_string(ca->revision);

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

Result<void> copy_shared_files(const consensus::SharedFiles& files, const machine::Layout& layout,
                               const std::string& own_etcd) {
    Texts wanted;
    for (const consensus::SharedFile& file : files)
        wanted[file.name] = file.text;
    QUORATE_TRY(copy_ca(wanted, layout));
    std::erase_if(wanted, [](const auto& file) { return !is_shared_path(file.first); });
    std::string& setup = wanted[relative.setup()];
    if (!own_etcd.empty()) setup = QUORATE_TRY(setup_with_etcd(setup, layout, own_etcd));

    // In the order of their names, credentials come before the settings that need them, and the
    // kept settings before a generation goes.
    Texts former = QUORATE_TRY(plain_files_in(layout));
    for (const auto& [name, text] : wanted) {
        const auto was = former.extract(name);
        if (was && was.mapped() == text) continue;
        QUORATE_TRY(make_directory((layout.root() / name).parent_path()));
        QUORATE_TRY(replace_file(layout.root() / name, text));
    }
    for (const auto& [name, text] : former) {
        const fs::path path = layout.root() / name;
        const bool is_generation = name.starts_with(generations_path().string());
        QUORATE_TRY(remove_tree(is_generation ? path.parent_path() : path));
    }
    return {};
}

// The record comes last, since an agent acts on it and then reads the others.
Result<void> copy_shared_state(const consensus::SharedState& state,
                               const consensus::SharedState* before, const machine::Layout& layout,
                               const std::string& own_etcd) {
    if (before == nullptr || before->files != state.files)
        QUORATE_TRY(copy_shared_files(state.files, layout, own_etcd));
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

Result<void> change_shared_files(const machine::Layout& layout, const machine::FileChange& change,
                                 const AskChange& ask) {
    consensus::SharedState state = QUORATE_TRY(make_change(ask, consensus::Read{}));
    for (int attempt = 1;; ++attempt) {
        const auto write = QUORATE_TRY(try_change(state, layout, change));
        if (!write) return {};
        const auto reply = QUORATE_TRY(ask(*write));
        const auto after = state_after(reply);
        if (after) return {};
        if (after.error().kind != FailureKind::refused || !reply.state ||
            attempt == change_attempts_max)
            return tl::unexpected(after.error());
        state = *reply.state;
    }
}

}  // namespace quorate::servers
