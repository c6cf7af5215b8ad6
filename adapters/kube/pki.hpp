// The cluster's certificate authority, in a Secret that all agents share. Each agent issues its own
// certificates with it, so that none has to be distributed and a renewal needs no other program.
//
//     secrets NAME-etcd-certs    data."ca.crt", data."ca.key": what signs, and what is trusted
//                                data."ca-next.key", "ca-former.crt", "ca-former.key",
//                                "ca-revision": while one CA replaces another, and after it
//                                (pki/ca.hpp)
#pragma once

#include <filesystem>
#include <string>

#include "adapters/kube/client.hpp"
#include "adapters/kube/object_cache.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/pki/ca_rotation.hpp"

namespace quorate::kube {

Resource ca_secret_of(const Names& names);

// `where`: for errors.
Result<pki::Ca> ca_in(const Json& secret, const std::string& where);
Json data_of(const pki::Ca& ca);

enum class CaPlace : std::uint8_t {
    in_secret,
    only_on_volumes,  // the Secret is missing, and the agents may not create it
    unknown,          // the API server does not answer
};

// Puts the CA into `dir`. The first agent of a cluster creates it. If several create one at
// once, the first Secret that reaches the API wins. If the directory already has a CA, the
// API server is only asked whether it was replaced meanwhile, and need not answer (L8). Refused
// when the Secret has another CA than this directory: members could not connect to each
// other.
Result<CaPlace> ensure_ca(const Client& client, const Names& names,
                          const std::filesystem::path& dir, Span deadline = seconds(5),
                          ObjectCache* cache = nullptr);

// Fails as ensure_ca() would with the content of this Secret, and changes nothing. An empty one
// passes, because it would be filled.
Result<void> check_ca_secret(const Answer& found, const Names& names,
                             const std::filesystem::path& dir);

// Gives the Secret the CA of a backup, unless it has one. False: it has another.
Result<bool> restore_ca(const Client& client, const Names& names, const pki::Ca& ca, Span deadline);

// As ensure_ca(), when the newest CA is required: fails when the API server does not answer.
Result<void> take_ca(const Client& client, const Names& names, const std::filesystem::path& dir,
                     Span deadline = seconds(5));

// Takes the step of pki::ca_at() in the Secret and then in `dir`. Any number of agents may call it
// at once.
Result<void> advance_ca(pki::RolloutPoint point, OperationId rollout, const Client& client,
                        const Names& names, const std::filesystem::path& dir,
                        Span deadline = seconds(3));

}  // namespace quorate::kube
