// Classifies the end of etcd, from its exit status and its last output. The texts change between
// minor versions, so they are data. An exit that matches none is `unknown`, which never leads to a
// destructive action.
#pragma once

#include <string>
#include <vector>

#include "core/model/child.hpp"

namespace quorate::process {

// The status of a process that is not a child: only its parent learns how it ended.
inline constexpr int unknown_status = -1;

struct Ending {
    int status = 0;              // exit status; 0 when ended by a signal
    int signal = 0;              // 0 when it exited by itself
    bool asked_to_stop = false;  // by the agent
};

ChildExit classify(const Ending& ending, const std::vector<std::string>& last_lines);

// The line with which an etcd has refused its options; empty: there is none in this output.
std::string complaint_in(const std::string& output);

}  // namespace quorate::process
