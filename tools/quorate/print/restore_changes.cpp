#include "tools/quorate/print/restore_changes.hpp"

#include <nlohmann/json.hpp>
#include <vector>

#include "core/base/names.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

using revisions::KeyChange;
using revisions::UserChange;

const char* fate_in_words(KeyChange::What what) {
    return what == KeyChange::What::lost   ? "will be deleted"
           : what == KeyChange::What::back ? "will return"
                                           : "will be reverted";
}

std::string render_counts(const revisions::Comparison& changes) {
    std::vector<std::vector<std::string>> rows{
        {"KIND OR PREFIX", "WILL BE DELETED", "WILL RETURN", "WILL BE REVERTED"}};
    for (const auto& [kind, of] : changes.by_kind)
        rows.push_back({shown_name(kind), std::to_string(of.lost), std::to_string(of.back),
                        std::to_string(of.older)});
    std::string text = render_table(rows);
    if (changes.other_keys.count > changes.other_keys.first.size()) return text;
    for (const KeyChange& one : changes.other_keys.first)
        text += "key " + shown_name(one.key) + " " + fate_in_words(one.what) + "\n";
    return text;
}

std::string render_locks(const revisions::KeyChanges& locks) {
    if (locks.count == 0) return {};
    std::string text =
        "These keys have a lease and may be locks, which would go back to a former holder. Pause "
        "their clients first, for example with patronictl pause:\n";
    for (const KeyChange& one : locks.first)
        text += "  " + shown_name(one.key) + " " + fate_in_words(one.what) + "\n";
    if (locks.count > locks.first.size())
        text += "  and " + std::to_string(locks.count - locks.first.size()) + " more\n";
    return text;
}

std::string render_user(const UserChange& change) {
    const std::string subject = "etcd " + std::string(name_of_enumerator(change.of)) + " \"" +
                                shown_name(change.name) + "\" ";
    if (change.what == UserChange::What::lost) return subject + "will be deleted\n";
    if (change.what == UserChange::What::back) return subject + "will return\n";
    return subject + "will get back its earlier " + std::string(name_of_enumerator(change.what)) +
           "\n";
}

nlohmann::json json_of_keys(const revisions::KeyChanges& keys) {
    nlohmann::json json = {{"count", keys.count}, {"first", nlohmann::json::array()}};
    for (const KeyChange& one : keys.first)
        json["first"].push_back({{"key", one.key}, {"change", name_of_enumerator(one.what)}});
    return json;
}

}  // namespace

std::string render(const revisions::Comparison& changes) {
    std::string users;
    for (const UserChange& change : changes.users)
        users += render_user(change);
    if (changes.authentication != changes.authentication_today)
        users += std::string("etcd's authentication will be switched ") +
                 (changes.authentication ? "on\n" : "off\n");
    std::string text = !changes.by_kind.empty() ? render_counts(changes)
                       : users.empty()          ? "no keys, users or roles will change\n"
                                                : "no keys will change\n";
    text += users + render_locks(changes.locks);
    for (const std::string& key : changes.encrypted_by)
        text +=
            "the API server needs its encryption key for this snapshot: " + shown_name(key) + "\n";
    for (const std::string& token : changes.k3s_tokens)
        text +=
            "a k3s or rke2 server needs the token that was in use when the snapshot was taken: the "
            "SHA-256 of the token's password begins with " +
            shown_name(token) + "\n";
    return text;
}

nlohmann::json json_of(const revisions::Comparison& changes) {
    nlohmann::json json = {
        {"encrypted_by", changes.encrypted_by},
        {"k3s_tokens", changes.k3s_tokens},
        {"changes", nlohmann::json::object()},
        {"other_keys", json_of_keys(changes.other_keys)},
        {"locks", json_of_keys(changes.locks)},
        {"users", nlohmann::json::array()},
        {"roles", nlohmann::json::array()},
        {"authentication",
         {{"today", changes.authentication_today}, {"restored", changes.authentication}}}};
    for (const auto& [kind, of] : changes.by_kind)
        json["changes"][kind] = {{"lost", of.lost}, {"back", of.back}, {"older", of.older}};
    for (const UserChange& one : changes.users)
        json[one.of == UserChange::Of::user ? "users" : "roles"].push_back(
            {{"name", one.name}, {"change", name_of_enumerator(one.what)}});
    return json;
}

}  // namespace quorate::cli
