// The journals of a cluster, read for the incident page, for `explain` and for the live view.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "incident/account.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// A journal that cannot be read becomes a note: that is common in an incident, and the others still
// show most of it.
struct Accounts {
    Instant since;  // earlier events only give the state at that time
    std::string name = {};
    std::vector<incident::Account> of_replicas = {};
    std::vector<std::string> notes = {};

    // A journal directory or an exported file.
    void read(const std::filesystem::path& journal);
    // Asks each replica only for the part of its journal that `since` needs.
    void fetch(const Remote& target, const std::vector<Replica>& replicas);

    incident::Incident incident() const;
};

// The page's five sentences, each a paragraph.
std::string render_summary(const incident::Incident& incident, std::size_t columns);

}  // namespace quorate::cli
