#include "adapters/server/setup/shared_config.hpp"

#include <algorithm>
#include <charconv>

#include "adapters/base/files.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/json/text.hpp"
#include "adapters/json/unknown_fields.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/server/setup/backup_setup.hpp"

namespace quorate::machine {
namespace {

namespace fs = std::filesystem;

const Layout relative{""};
constexpr auto second_slot = agent::BackupSlot::second;
const agent::TiebreakFiles tiebreak_files{""};

// These are no paths: the files of a CA are replaced together (adapters/pki/ca.hpp).
constexpr std::pair<const char*, std::string pki::Ca::*> ca_parts[] = {
    {"ca:certificates", &pki::Ca::certificates},
    {"ca:key", &pki::Ca::key},
    {"ca:next-key", &pki::Ca::next_key},
    {"ca:former", &pki::Ca::former},
    {"ca:former-key", &pki::Ca::former_key}};
constexpr const char* ca_revision = "ca:revision";
constexpr const char* ca_lock_out = "ca:lock-out";

std::map<fs::path, std::string SharedConfig::*> plain_parts() {
    return {{relative.name(), &SharedConfig::name},
            {relative.token(), &SharedConfig::token},
            {relative.tls_names(), &SharedConfig::tls_names},
            {relative.pki() / pki::signing_key_file, &SharedConfig::signing_key}};
}

fs::path claim_path() { return migration::MigrationFiles(relative.cluster()).claim(); }

std::vector<fs::path> fixed_paths() {
    std::vector<fs::path> paths{relative.setup(),
                                backup_settings_file(relative),
                                relative.adopted_members(),
                                claim_path(),
                                kubeadm::settings_file(relative),
                                backup_settings_file(relative, second_slot),
                                tiebreak_files.id(),
                                tiebreak_files.store()};
    for (const auto& [path, part] : plain_parts())
        paths.push_back(path);
    return paths;
}

std::vector<fs::path> credential_folders() {
    return {backup_credentials_directory(relative),
            backup_credentials_directory(relative, second_slot), tiebreak_files.variables()};
}

bool is_credential_in(const fs::path& folder, const fs::path& path) {
    return path.parent_path() == folder && !path.filename().empty() &&
           !path.filename().native().starts_with('.');
}

bool is_credential_path(const fs::path& path) {
    return std::ranges::any_of(credential_folders(), [&](const fs::path& folder) {
        return is_credential_in(folder, path);
    });
}

// nullopt: this is not the path of a generation.
std::optional<OperationId> generation_at(const fs::path& path) {
    const std::string digits = path.parent_path().filename();
    OperationId id;
    std::from_chars(digits.data(), digits.data() + digits.size(), id.value);
    return path == generation_file(relative, id) ? std::optional(id) : std::nullopt;
}

// A name comes from another machine, and must not lead anywhere else.
bool is_shared_path(const fs::path& path) {
    return std::ranges::count(fixed_paths(), path) > 0 || is_credential_path(path) ||
           generation_at(path);
}

// As paths, a//b and a/b are equal. A thief could keep its own key under the second name.
SharedTexts without_aliases(SharedTexts texts) {
    std::erase_if(texts, [](const auto& text) {
        return fs::path(text.first).lexically_normal().native() != text.first;
    });
    return texts;
}

pki::Ca ca_in(SharedTexts texts) {
    pki::Ca ca;
    for (const auto& [name, part] : ca_parts)
        ca.*part = texts[name];
    for (const auto& [name, number] :
         {std::pair(ca_revision, &ca.revision), std::pair(ca_lock_out, &ca.lock_out)})
        std::from_chars(texts[name].data(), texts[name].data() + texts[name].size(), *number);
    return ca;
}

Result<SharedTexts> copies_in(const Layout& layout) {
    std::vector<fs::path> paths = fixed_paths();
    for (const std::string& id : QUORATE_TRY(names_in(layout.generations())))
        paths.push_back(relative.generations() / id / generation_file(relative, {}).filename());
    for (const fs::path& folder : credential_folders())
        for (const std::string& name : QUORATE_TRY(names_in(layout.root() / folder)))
            paths.push_back(folder / name);
    SharedTexts texts;
    for (const fs::path& path : paths)
        if (auto text = QUORATE_TRY(read_file(layout.root() / path))) texts[path] = *text;
    return texts;
}

// An agent may read the file at any moment, so it must never be there without an etcd.
Result<std::string> setup_with_etcd(const std::string& shared, const Layout& layout,
                                    const std::string& own_etcd) {
    Setup setup = QUORATE_TRY(parse_setup(shared, layout.setup()));
    const StoredJson stored{json_in(shared), json_in(setup_text(setup))};
    if (setup.etcd.empty() || !present(setup.etcd)) setup.etcd = own_etcd;
    return text_with_unknown_fields(setup_text(setup), stored);
}

}  // namespace

SharedTexts texts_of(const SharedConfig& config) {
    SharedTexts texts{{relative.setup(), setup_text(config.setup)},
                      {ca_revision, std::to_string(config.ca.revision)}};
    for (const auto& [name, part] : ca_parts)
        texts[name] = config.ca.*part;
    for (const auto& [path, part] : plain_parts())
        texts[path] = config.*part;
    if (config.ca.lock_out != 0) texts[ca_lock_out] = std::to_string(config.ca.lock_out);
    if (config.backup) texts[backup_settings_file(relative)] = settings_text(*config.backup);
    for (const auto& [name, value] : config.credentials)
        texts[backup_credentials_directory(relative) / name] = value;
    if (config.second_backup)
        texts[backup_settings_file(relative, second_slot)] = settings_text(*config.second_backup);
    for (const auto& [name, value] : config.second_credentials)
        texts[backup_credentials_directory(relative, second_slot) / name] = value;
    if (!config.tiebreak.id.empty()) {
        texts[tiebreak_files.id()] = config.tiebreak.id;
        texts[tiebreak_files.store()] = config.tiebreak.store;
    }
    for (const auto& [name, value] : config.tiebreak.variables)
        texts[tiebreak_files.variables() / name] = value;
    for (const auto& [id, generation] : config.generations)
        texts[generation_file(relative, id)] = generation_text(generation);
    if (!config.adopted.empty())
        texts[relative.adopted_members()] = agent::adopted_members_text(config.adopted);
    if (config.kubeadm) texts[kubeadm::settings_file(relative)] = settings_text(*config.kubeadm);
    if (config.migration) texts[claim_path()] = claim_text(*config.migration);
    return texts;
}

Result<SharedConfig> config_in(const SharedTexts& texts) {
    SharedConfig config;
    config.ca = ca_in(texts);
    const auto plain = plain_parts();
    for (const auto& [name, text] : without_aliases(texts)) {
        const fs::path path = name;
        if (const auto part = plain.find(path); part != plain.end())
            config.*part->second = text;
        else if (path == relative.setup())
            config.setup = QUORATE_TRY(parse_setup(text, path));
        else if (path == backup_settings_file(relative))
            config.backup = QUORATE_TRY(agent::parse_backup_settings(text, path));
        else if (path == backup_settings_file(relative, second_slot))
            config.second_backup = QUORATE_TRY(agent::parse_backup_settings(text, path));
        else if (path == tiebreak_files.id())
            config.tiebreak.id = text;
        else if (path == tiebreak_files.store())
            config.tiebreak.store = text;
        else if (is_credential_in(tiebreak_files.variables(), path))
            config.tiebreak.variables[path.filename()] = text;
        else if (is_credential_in(backup_credentials_directory(relative, second_slot), path))
            config.second_credentials[path.filename()] = text;
        else if (is_credential_path(path))
            config.credentials[path.filename()] = text;
        else if (const auto id = generation_at(path))
            config.generations[*id] = QUORATE_TRY(parse_generation(text, path));
        else if (path == relative.adopted_members())
            config.adopted = QUORATE_TRY(agent::parse_adopted_members(text, path));
        else if (path == kubeadm::settings_file(relative))
            config.kubeadm = QUORATE_TRY(kubeadm::parse_settings(text, path));
        else if (path == claim_path())
            config.migration = QUORATE_TRY(migration::parse_claim(text, path));
    }
    return config;
}

Result<SharedTexts> changed_texts(SharedTexts texts, const ConfigChange& change,
                                  const std::optional<ClusterRecord>& record) {
    SharedConfig config = QUORATE_TRY(config_in(texts));
    SharedTexts before = texts_of(config);
    QUORATE_TRY(change(config, record));
    for (const auto& [name, text] : texts_of(config)) {
        const auto was = before.extract(name);
        // A credential may be JSON too, but it is replaced as a whole. So is an id of digits.
        if (!was || is_credential_path(name) || name == tiebreak_files.id())
            texts[name] = text;
        else if (was.mapped() != text)
            texts[name] =
                text_with_unknown_fields(text, {json_in(texts[name]), json_in(was.mapped())});
    }
    for (const auto& [name, text] : before)
        texts.erase(name);
    return without_aliases(std::move(texts));
}

Result<void> copy_texts(SharedTexts texts, const Layout& layout, const std::string& own_etcd) {
    if (const pki::Ca ca = ca_in(texts); pki::read_ca(layout.pki()).value_or(std::nullopt) != ca)
        QUORATE_TRY(pki::write_ca(layout.pki(), ca));
    texts = without_aliases(std::move(texts));
    std::erase_if(texts, [](const auto& text) { return !is_shared_path(text.first); });
    std::string& setup = texts[relative.setup()];
    if (!own_etcd.empty()) setup = QUORATE_TRY(setup_with_etcd(setup, layout, own_etcd));

    // In the order of their names, credentials come before the settings that need them, and the
    // kept settings before a generation goes.
    SharedTexts former = QUORATE_TRY(copies_in(layout));
    for (const auto& [name, text] : texts) {
        const auto was = former.extract(name);
        if (was && was.mapped() == text) continue;
        QUORATE_TRY(make_directory((layout.root() / name).parent_path()));
        QUORATE_TRY(replace_file(layout.root() / name, text));
    }
    for (const auto& [name, text] : former) {
        const fs::path path = layout.root() / name;
        QUORATE_TRY(remove_tree(generation_at(name) ? path.parent_path() : path));
    }
    return {};
}

}  // namespace quorate::machine
