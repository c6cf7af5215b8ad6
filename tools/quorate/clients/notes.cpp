#include "tools/quorate/clients/notes.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "adapters/json/text.hpp"
#include "adapters/pki/client_files_json.hpp"
#include "tools/quorate/clients/rights.hpp"

template <>
struct quorate::JsonFields<quorate::cli::ClientCopy> {
    static void of(auto& field, auto& x) {
        JsonFields<pki::ClientFiles>::of(field, x.files);
        field("server", x.server);
        field("archive", x.archive);
    }
};

namespace quorate::cli {
namespace {

constexpr std::string_view note_prefix = "quorate-files-";

// The agents renew the certificate of a directory without a new note.
bool describes(ClientCopy noted, const ClientCopy& copy) {
    if (copy.archive.empty() &&
        noted.files.certificate.signed_by == copy.files.certificate.signed_by)
        noted.files.certificate = copy.files.certificate;
    return noted == copy;
}

}  // namespace

std::string role_of_note(const ClientCopy& copy) {
    return std::string(note_prefix) + json_line(encoded(copy));
}

std::vector<ClientNote> notes_in(const std::set<std::string>& roles) {
    std::vector<ClientNote> notes;
    for (const std::string& role : roles) {
        if (!role.starts_with(note_prefix)) continue;
        auto copy = decoded<ClientCopy>(json_in(role.substr(note_prefix.size())));
        if (pki::is_client_name(copy.name()) && !copy.server.empty())
            notes.push_back({std::move(copy), role});
    }
    return notes;
}

NoteChanges notes_after_add(const ClientCopy& made, const Holdings& holdings,
                            const std::set<std::string>& roles) {
    NoteChanges changes;
    bool is_noted = false;
    for (const ClientNote& note : notes_in(roles)) {
        const ClientCopy& noted = note.copy;
        if (noted.name() != made.name()) continue;
        if (!is_noted && describes(noted, made)) {
            is_noted = true;
            continue;
        }
        const bool is_here = noted.server == made.server;
        const bool is_replaced =
            noted.archive.empty()
                ? holdings.has_left(noted.server) ||
                      (is_here &&
                       (made.archive.empty() || noted.files.directory != made.files.directory))
                : !made.archive.empty() &&
                      (is_here || noted.archive == made.archive || holdings.has_left(noted.server));
        if (is_replaced || noted.files.user != made.files.user) changes.deleted.push_back(note);
    }
    if (!is_noted) changes.added.push_back(made);
    return changes;
}

NoteChanges notes_of_today(const Holdings& holdings, const std::set<std::string>& roles) {
    std::map<std::pair<std::string, std::string>, std::vector<ClientNote>> by_user_and_server;
    for (const ClientNote& note : notes_in(roles))
        by_user_and_server[{note.copy.files.user, note.copy.server}].push_back(note);
    NoteChanges changes;
    for (const ClientCopy& copy : holdings.renewed) {
        if (copy.server.empty() || copy.files.certificate.fingerprint.empty() ||
            roles.contains(role_of_removed(copy.files.user)))
            continue;
        const auto& notes = by_user_and_server[{copy.files.user, copy.server}];
        // With only the note of an archive, no program is known to use the directory.
        bool needs_note = notes.empty();
        for (const ClientNote& note : notes) {
            if (!note.copy.archive.empty() || note.copy == copy) continue;
            changes.deleted.push_back(note);
            needs_note = true;
        }
        if (needs_note) changes.added.push_back(copy);
    }
    return changes;
}

NoteChanges notes_after_removal(const std::string& client, const std::set<std::string>& roles) {
    NoteChanges changes{{}, notes_in(roles)};
    std::erase_if(changes.deleted, [&](const auto& note) { return note.copy.name() != client; });
    return changes;
}

// A command that is killed in between leaves two notes, and never none.
Result<void> write_notes(const NoteChanges& changes, const etcd::UserAdmin& users) {
    for (const ClientCopy& copy : changes.added)
        QUORATE_TRY(users.add_role(role_of_note(copy)));
    for (const ClientNote& note : changes.deleted)
        QUORATE_TRY(users.delete_role(note.role));
    return {};
}

}  // namespace quorate::cli
