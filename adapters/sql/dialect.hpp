// How the statements of a migration differ between the databases that kine can use.
#pragma once

#include <string>
#include <vector>

namespace quorate::sql {

struct Dialect {
    // The last id that was handed out, also when its row is gone.
    std::string newest_id;

    // Return when every transaction that could hold an id up to then has ended, so that no row
    // with a smaller id appears later: a database hands out ids before their transactions end.
    // Empty: it has one writer at a time.
    std::vector<std::string> await_writers;

    // Until `end` all statements see the database as it was at the first one.
    std::string begin;
    std::string end = "COMMIT";

    // From then on the table refuses every write, also after a restart of the database. Both can be
    // repeated, also when they were interrupted.
    std::vector<std::string> close;
    std::vector<std::string> reopen;
    std::string is_closed;  // counts what `close` has made

    // Gives 1 on a server that only copies another one. Empty: there are no such servers.
    std::string is_standby;

    // Fail, with the next step, when this user could not both close and reopen the table.
    std::vector<std::string> check_rights;
};

// What kine reports when it writes to a table that is closed.
inline constexpr const char* closed_message =
    "this database was migrated to etcd by quorate and no longer accepts writes";

}  // namespace quorate::sql
