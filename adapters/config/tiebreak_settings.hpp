// The tie-breaker of a cluster of servers (core/model/tiebreak.hpp), as files that all servers
// share. Agents read them again while they run, so a change stops no member.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/files.hpp"
#include "adapters/config/backup_settings.hpp"

namespace quorate::agent {

struct TiebreakSettings {
    std::string id;  // Settings::tiebreak; empty: there is no tie-breaker
    std::string store;
    Variables variables;  // that the store needs, also the secret ones
    bool operator==(const TiebreakSettings&) const = default;
};

// In the directory `root` of a server.
struct TiebreakFiles {
    std::filesystem::path root;

    std::filesystem::path id() const { return root / "tiebreak" / "id"; }
    std::filesystem::path store() const { return root / "tiebreak" / "store"; }
    std::filesystem::path variables() const { return root / "tiebreak" / "variables"; }

    // The files change one after the other. An id with another id's store finds no marker there.
    Result<TiebreakSettings> read() const {
        TiebreakSettings settings;
        settings.id = QUORATE_TRY(read_file(id())).value_or("");
        if (settings.id.empty()) return settings;
        settings.store = QUORATE_TRY(read_file(store())).value_or("");
        settings.variables = QUORATE_TRY(read_credentials(variables()));
        return settings;
    }
};

}  // namespace quorate::agent
