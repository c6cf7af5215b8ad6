// Keeps the data and the CA of a deleted virtual cluster from the next one of its name
// (core/rules/former_installation.hpp). Outside vCluster's pods nothing here has an effect.
//
//     /data/installation                                 the mark of a volume
//     secrets NAME-etcd-certs, quorate/installation      the mark of the CA
//     statefulsets NAME, quorate/former-data             a person's choice: keep or set-aside
//
// The choice is no value of the chart, because one file of values serves many tenants.
#pragma once

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/places/pod/identity.hpp"

namespace quorate::pod {

// Called before anything reads the volume or the CA. Refused: a person must choose.
Result<void> check_installation(const kube::Client& client, const Pod& pod, const Warn& warn);

// Called once the pod has the CA. Later containers of this pod then start without the API server.
Result<void> mark_installation(const kube::Client& client, const Pod& pod, const Warn& warn);

}  // namespace quorate::pod
