// A partial restore writes some keys of a backup into the running cluster. This file decides which
// of them are written, and in which transactions. It overwrites a key only with consent, and it
// deletes one only in an exact restore, by which all keys under a prefix become as they were.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate {

struct KeySelection {
    enum class Kind { key, prefix, kube_namespace };
    Kind kind = Kind::key;
    std::string name;                                        // not empty
    std::string kube_root = std::string(default_kube_root);  // that a namespace is in
};

bool selects(const KeySelection& selection, std::string_view key);

// What is known of a Kubernetes object. All is empty for other values, and for encrypted ones.
struct KubeObject {
    std::string uid = {};
    std::vector<std::string> owners = {};     // their UIDs
    bool is_terminating = false;              // it has a deletion timestamp
    std::vector<std::string> addresses = {};  // of a Service: "cluster IP 10.0.0.7", "node port 80"
    std::string volume = {};                  // that a PersistentVolumeClaim is bound to
    std::string service = {};                 // that an IPAddress is for: "NAMESPACE/NAME"
};

struct KeyContent {
    std::string value;
    std::int64_t lease = 0;  // 0: none
    Revision created = {};
    Revision modified = {};
    KubeObject object = {};
};
using KeyContents = std::map<std::string, KeyContent, std::less<>>;

struct SavedKeys {
    KeyContents selected;
    KeyContents related = {};  // their namespaces and owners, where these are not selected
    KubeRoots roots = {};
};

struct CurrentKeys {
    // Those that exist of: the selected and related keys, the namespaces and volumes that they
    // name, all Services of a control plane if one of them is selected, and all keys under the
    // prefix of an exact restore.
    KeyContents keys = {};
    std::set<std::int64_t> leases = {};  // those of the selected keys that have not ended
};

// The revision that a restore takes back. A key is written only if this revision wrote it last.
struct UndoneRevision {
    Revision revision;
    // etcd does not say which revision has deleted a key, so the history must show these keys.
    std::set<std::string, std::less<>> still_deleted = {};
};

struct PartialRestoreOptions {
    bool overwrite = false;
    Revision planned_at = {};  // consent does not cover what was written after this revision
    // Not empty: the restore is exact, which includes `overwrite`. The saved keys must then be all
    // that the backup has under this prefix.
    std::string exact_prefix = {};
    std::optional<UndoneRevision> undone = {};  // excludes `overwrite` and an exact restore
    // etcd's defaults are 128 operations and 1.5 MiB for a request.
    std::size_t transaction_keys_max = 100;
    std::size_t transaction_bytes_max = std::size_t{1} << 20;
};

enum class KeyAction {
    create,
    overwrite,
    erase,               // it did not exist
    erase_lease_ended,   // it has another value, and the saved one would have expired by now
    same,                // it has the saved value
    keep,                // it has another value
    keep_newer,          // it was to be changed, but a client has written it since the plan
    keep_rewritten,      // it was written or deleted after the revision that is taken back
    skip_heartbeat,      // an old value would say that a program which runs has ended
    skip_lease_ended,    // it would have expired by now
    skip_terminating,    // its deletion had begun when it was saved
    skip_owner_gone,     // Kubernetes' garbage collector would delete it again
    skip_address_taken,  // two Services would have one address
};

struct KeyStep {
    KeyAction action = KeyAction::same;
    // The owner that is gone, or the Service that has the address. For a key that is written: its
    // volume or namespace, if that will not exist.
    std::string other_key = {};
    std::string address = {};
    bool writes() const { return action == KeyAction::create || action == KeyAction::overwrite; }
    bool erases() const {
        return action == KeyAction::erase || action == KeyAction::erase_lease_ended;
    }
};

struct RestoreTransaction {
    std::vector<std::string> keys;
    bool after_pause = false;  // Kubernetes' controllers must first see the earlier transactions
    bool erases = false;       // all of its keys; otherwise it writes all
};

struct PartialRestorePlan {
    std::map<std::string, KeyStep, std::less<>> steps;  // for each key that is or was selected
    std::vector<RestoreTransaction> transactions;       // in order; none if a namespace blocks
    // Kubernetes is still deleting this namespace, and would delete what is restored in it.
    std::string blocking_namespace;
};

// The order serves Kubernetes, whose controllers act on each write at once:
// - Deletions are first, so that names and addresses are free. Dependents go before their owners,
//   which leaves the garbage collector nothing to do, and namespaces after their objects.
// - An object shares a transaction with its direct dependents, so that its controller finds them
//   and creates no others of the same names.
// - Their own dependents follow after a pause. The garbage collector remembers deleted UIDs. If it
//   sees a Pod before the Pod's ReplicaSet, it examines that ReplicaSet, takes its Deployment for
//   deleted, and deletes the ReplicaSet (kubernetes v1.35 garbagecollector.go isDangling).
// - A namespace is last. Until it exists, the API server lets no controller create anything in it.
PartialRestorePlan plan_partial_restore(const SavedKeys& saved, const CurrentKeys& current,
                                        const PartialRestoreOptions& options);

}  // namespace quorate
