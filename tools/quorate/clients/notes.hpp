// Where the files of a client are, as etcd remembers it. A note is the name of a role that has no
// users and no permissions. So it is outside of the clients' keys, and reaches every server, every
// backup and every restore together with the users. A note never has a key.
//
// A change of roles costs the backup a full snapshot, so a renewal leaves the note as it is. The
// end that a note of a directory has is therefore the earliest possible one.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "adapters/etcd/user_admin.hpp"
#include "tools/quorate/clients/clients.hpp"

namespace quorate::cli {

struct ClientNote {
    ClientCopy copy;
    std::string role;
};

std::string role_of_note(const ClientCopy& copy);
// Roles of other kinds, and notes that cannot be read, are left out.
std::vector<ClientNote> notes_in(const std::set<std::string>& roles);

struct NoteChanges {
    std::vector<ClientCopy> added = {};
    std::vector<ClientNote> deleted = {};

    bool are_none() const { return added.empty() && deleted.empty(); }
};

// For `client add`, which has made or found `made` on this server. It also deletes the client's
// notes of servers that have left, because no command can be run there any more.
NoteChanges notes_after_add(const ClientCopy& made, const Holdings& holdings,
                            const std::set<std::string>& roles);
// Makes the notes of directories equal to what the servers have answered.
NoteChanges notes_of_today(const Holdings& holdings, const std::set<std::string>& roles);
NoteChanges notes_after_removal(const std::string& client, const std::set<std::string>& roles);

Result<void> write_notes(const NoteChanges& changes, const etcd::UserAdmin& users);

}  // namespace quorate::cli
