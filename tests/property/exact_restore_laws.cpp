// An exact restore of one prefix, on random histories of a modelled etcd.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <functional>

#include "core/rules/backup/partial_restore.hpp"
#include "tests/property/law.hpp"

namespace quorate {
namespace {

using test::below;
using test::classify;
using test::coin;
using test::one_in;
using test::one_of;

const std::string tenant = "/t1/";
const std::string heartbeat = "/t1/masterleases/a";
const std::vector<std::string> all_keys{
    "/t1/a", "/t1/b",   "/t1/c", "/t1/pods/n/a", "/t1/pods/n/b", "/t1/namespaces/n",
    "/t1/",  heartbeat, "/t1",   "/t10",         "/t10/a",       "/t0/a"};

struct Etcd {
    KeyContents keys = {{"/t1/namespaces/kube-system", {"", 0, Revision{1}, Revision{1}}}};
    std::set<std::int64_t> leases = {1, 2};
    Revision revision{1};

    void put(const std::string& key, KeyContent content) {
        content.modified = Revision{++revision.value};
        content.created = keys.contains(key) ? keys.at(key).created : revision;
        keys[key] = std::move(content);
    }
    void erase(const std::string& key) { revision.value += static_cast<int>(keys.erase(key)); }
    void revoke(std::int64_t lease) {
        leases.erase(lease);
        revision.value +=
            std::erase_if(keys, [&](auto& one) { return one.second.lease == lease; }) > 0;
    }
    Revision modified(const std::string& key) const {
        return keys.contains(key) ? keys.at(key).modified : Revision{};
    }
    // What a client sees of a key.
    std::string state(const std::string& key) const {
        if (!keys.contains(key)) return "absent";
        return keys.at(key).value + " with lease " + std::to_string(keys.at(key).lease);
    }
};

// Few values, so that keys often get one back. Returns the key if it was a put.
std::string any_plain_write(Etcd& etcd) {
    const std::string& key = one_of(all_keys);
    const std::int64_t lease = one_in(3) ? 1 + below(2) : 0;
    if (lease != 0 && one_in(6)) return etcd.revoke(lease), "";
    if (one_in(3)) return etcd.erase(key), "";
    etcd.put(key, {std::to_string(below(3)), etcd.leases.contains(lease) ? lease : 0});
    return key;
}

// Each value is a new object. It may have older ones as owners, and an address that is free.
void any_object_write(Etcd& etcd) {
    const std::string& key = one_of(all_keys);
    if (one_in(4)) return etcd.erase(key);
    const std::string uid = std::to_string(etcd.revision.value);
    KubeObject object{
        .uid = uid, .is_terminating = one_in(5), .addresses = {std::to_string(below(3))}};
    const bool may_have_owners = key != "/t1/namespaces/n";
    for (const auto& [other, content] : etcd.keys) {
        if (other != key && content.object.addresses == object.addresses) object.addresses.clear();
        const bool may_own = other != key && other != heartbeat && !content.object.uid.empty();
        if (may_have_owners && may_own && one_in(3)) object.owners.push_back(content.object.uid);
    }
    if (key == heartbeat) object = {};
    etcd.put(key, {uid, 0, {}, {}, object});
}

template <class Write>
Etcd after_some(Etcd etcd, const Write& write) {
    for (std::uint32_t left = below(16); left > 0; --left)
        write(etcd);
    return etcd;
}

struct ExactRestore {
    ExactRestore(const Etcd& then, const Etcd& now)
        : options{.planned_at = now.revision,
                  .exact_prefix = tenant,
                  .transaction_keys_max = 1 + below(4)} {
        for (const auto& [key, content] : then.keys) {
            saved.roots.note(key);
            if (key.starts_with(tenant)) saved.selected[key] = content;
        }
    }

    // The planner gets the keys outside the prefix too, and must leave them alone.
    PartialRestorePlan plan(const Etcd& etcd) const {
        return plan_partial_restore(saved, {etcd.keys, etcd.leases}, options);
    }

    // One run of `apply`. It ends where a comparison fails, or `goes_on` kills it.
    void apply(
        Etcd& etcd, const std::function<bool()>& goes_on = [] { return true; }) const {
        const Etcd read = etcd;
        for (const RestoreTransaction& transaction : plan(read).transactions) {
            if (!goes_on()) return;
            for (const std::string& key : transaction.keys) {
                const std::int64_t lease = transaction.erases ? 0 : saved.selected.at(key).lease;
                if (etcd.modified(key) != read.modified(key)) return;
                if (lease != 0 && !etcd.leases.contains(lease)) return;
            }
            for (const std::string& key : transaction.keys)
                transaction.erases ? etcd.erase(key) : etcd.put(key, saved.selected.at(key));
        }
    }

    SavedKeys saved;
    PartialRestoreOptions options;
};

bool is_restored(const std::string& key) { return key.starts_with(tenant) && key != heartbeat; }

RC_GTEST_PROP(ExactRestoreLaw, ThePrefixIsAsItWasAndNoLaterWriteIsLostAlsoIfItIsKilled, ()) {
    const Etcd then = after_some({}, any_plain_write);
    Etcd etcd = after_some(then, any_plain_write);
    const ExactRestore restore(then, etcd);
    // The same etcd without the restore, and the keys that clients have put since the plan.
    Etcd untouched = etcd;
    std::set<std::string> written;
    bool was_killed = false;
    const auto let_clients_write = [&] {
        while (one_in(3)) {
            const Etcd before = etcd;
            const std::string put = any_plain_write(etcd);
            for (const std::int64_t lease : before.leases)
                if (!etcd.leases.contains(lease)) untouched.revoke(lease);
            for (const auto& entry : before.keys)
                if (!etcd.keys.contains(entry.first))
                    untouched.erase(entry.first), written.erase(entry.first);
            if (!put.empty()) untouched.put(put, etcd.keys.at(put)), written.insert(put);
        }
    };
    for (std::uint32_t left = below(4); left > 0; --left)
        restore.apply(etcd, [&] {
            let_clients_write();
            const bool is_killed = one_in(3);
            was_killed |= is_killed;
            return !is_killed;
        });
    let_clients_write();
    const PartialRestorePlan last = restore.plan(etcd);
    restore.apply(etcd);
    const PartialRestorePlan again = restore.plan(etcd);

    const auto has = [](const PartialRestorePlan& plan, KeyAction action) {
        return std::ranges::any_of(plan.steps,
                                   [&](auto& one) { return one.second.action == action; });
    };
    classify(was_killed, "killed");
    classify(has(last, KeyAction::erase), "deletes");
    classify(has(last, KeyAction::erase_lease_ended), "deletes for a lease that has ended");
    classify(has(again, KeyAction::keep_newer), "keeps a later write");
    RC_ASSERT(again.transactions.empty());
    for (const std::string& key : all_keys) {
        if (!is_restored(key) || written.contains(key))
            RC_ASSERT(etcd.state(key) == untouched.state(key));
        if (!is_restored(key)) continue;
        const KeyContent* saved = then.keys.contains(key) ? &then.keys.at(key) : nullptr;
        const bool has_expired =
            saved != nullptr && saved->lease != 0 && !etcd.leases.contains(saved->lease);
        const bool is_as_it_was =
            has_expired ? !etcd.keys.contains(key) || etcd.keys.at(key).value == saved->value
                        : etcd.state(key) == then.state(key);
        const bool is_named =
            again.steps.contains(key) && again.steps.at(key).action == KeyAction::keep_newer;
        RC_ASSERT(is_as_it_was != is_named);
        RC_ASSERT(is_as_it_was || written.contains(key));
    }
}

RC_GTEST_PROP(ExactRestoreLaw, ObjectsGoBackAndAnotherOneUndoesThat, ()) {
    const Etcd then = after_some({}, any_object_write);
    const Etcd before = after_some(then, any_object_write);
    Etcd etcd = before;
    for (const Etcd* wanted : {&then, &before}) {
        const Etcd from = etcd;
        ExactRestore(*wanted, etcd).apply(etcd);
        for (const std::string& key : all_keys)
            RC_ASSERT(etcd.state(key) == (is_restored(key) ? *wanted : from).state(key));
    }
}

RC_GTEST_PROP(ExactRestoreLaw, DeletesFirstAndNoOwnerBeforeItsDependent, ()) {
    const Etcd then = after_some({}, any_object_write);
    const Etcd now = after_some(after_some(then, any_object_write), any_object_write);
    const auto transactions = ExactRestore(then, now).plan(now).transactions;
    RC_ASSERT(std::ranges::is_partitioned(transactions, &RestoreTransaction::erases));
    std::set<std::string> deleted;  // UIDs
    bool has_owned = false;
    for (const RestoreTransaction& transaction : transactions)
        for (const std::string& key : transaction.keys) {
            if (!transaction.erases) break;
            for (const std::string& owner : now.keys.at(key).object.owners) {
                has_owned = true;
                RC_ASSERT(!deleted.contains(owner));
            }
            deleted.insert(now.keys.at(key).object.uid);
        }
    classify(has_owned && deleted.size() > 1, "deletes a dependent and more");
}

}  // namespace
}  // namespace quorate
