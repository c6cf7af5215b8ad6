// Makes a machine a server: it founds a cluster, or joins one, as core/consensus/joining.hpp
// decides. The directory changes only after every check has passed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/servers/local_files.hpp"
#include "adapters/servers/token.hpp"

namespace quorate::servers {

struct ServerStart {
    ServerOptions given;                // what is empty stays as it was, or gets its default
    std::vector<std::string> settings;  // KEY=VALUE
    std::optional<Token> token;
    bool founds = false;
    bool starts_over = false;
    Span patience;  // for other machines that are to found the cluster, or to answer
    // Called for a new cluster before its directory is in place, to give it data.
    machine::FileChange stage_data = {};
};

enum class StartOutcome { was_a_server, founded, joined };

// Refused: the input is wrong, or the cluster refuses this machine. Unavailable: it may work later.
// `print_line` gets what the call waits for, once that takes long.
Result<StartOutcome> become_server(const machine::Layout& layout, const ServerStart& start,
                                   const std::function<void(const std::string&)>& print_line);

}  // namespace quorate::servers
