// The two commands that replace the certificate authority (CA) of a cluster, on a machine and in
// pods. Each asks for a rolling restart, in which the agents change the CA
// (adapters/pki/ca_rotation.hpp). Only where no etcd must restart does the command do that itself.
//
// Members and clients work in every state of a rotation. So a cancelled one leaves nothing to undo:
// the agents report the state, and the same command continues.
#pragma once

#include "adapters/pki/ca_rotation.hpp"
#include "core/model/operation.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// Prints each step. `timeout` is passed to watch_operation(). The second step is refused while a
// client has a certificate of the old CA, unless `cut_off` names that client.
Result<Outcome> rotate_ca(Remote& target, CaStore& store, pki::CaRollout step,
                          const std::vector<std::string>& cut_off, Span timeout);

// Takes both steps without a pause, and watches them. `servers`: those that are no longer trusted.
Result<Outcome> lock_out(Remote& target, CaStore& store, const std::vector<std::string>& servers,
                         Span timeout);

}  // namespace quorate::cli
