// Which keys a partial restore writes, and in which order.
#include <gtest/gtest.h>

#include "core/rules/backup/partial_restore.hpp"

namespace quorate {
namespace {

struct PartialRestore : testing::Test {
    // A Kubernetes object whose UID is its key.
    KubeObject& save(const std::string& key, const std::string& owner = {}) {
        KeyContent& content = saved.selected[key] = {"saved"};
        content.object.uid = key;
        if (!owner.empty()) content.object.owners = {owner};
        return content.object;
    }
    KubeObject& exists(const std::string& key, std::int64_t created = 5,
                       std::int64_t modified = 5) {
        return (current.keys[key] = {"other", 0, Revision{created}, Revision{modified}}).object;
    }
    PartialRestorePlan plan() const { return plan_partial_restore(saved, current, options); }
    KeyAction action(const std::string& key) const { return plan().steps.at(key).action; }
    // "|" stands between two transactions, and "..." for a pause.
    std::string order() const {
        std::string text;
        for (const RestoreTransaction& transaction : plan().transactions) {
            if (!text.empty()) text += transaction.after_pause ? "... " : "| ";
            for (const std::string& key : transaction.keys)
                text += key + " ";
        }
        return text;
    }

    SavedKeys saved;
    CurrentKeys current;
    PartialRestoreOptions options{.planned_at = Revision{10}};
};

TEST_F(PartialRestore, OfANamespaceSelectsItsObjectsOfAllKinds) {
    const KeySelection prod{KeySelection::Kind::kube_namespace, "prod"};
    for (const char* key :
         {"/registry/namespaces/prod", "/registry/secrets/prod/a.b",
          "/registry/services/specs/prod/a", "/registry/services/endpoints/prod/a",
          "/registry/example.com/widgets/prod/a"})
        EXPECT_TRUE(selects(prod, key)) << key;
    for (const char* key :
         {"/registry/namespaces/prod-2", "/registry/secrets/prod-2/a", "/registry/secrets/dev/prod",
          "/registry/minions/prod", "/registry/example.com/prod/a", "/other/secrets/prod/a",
          "/registry/example.com/prod/dev/a", "/registry/services/specs/dev/prod"})
        EXPECT_FALSE(selects(prod, key)) << key;
}

TEST_F(PartialRestore, OfOneRevisionWritesOnlyTheKeysThatThisRevisionWroteLast) {
    options.undone = {Revision{7}, {"deleted"}};
    for (const char* key : {"changed", "deleted", "changed again", "deleted again", "after plan"})
        save(key);
    exists("changed", 5, 7);
    exists("changed again", 5, 8);
    exists("after plan", 5, 11);
    EXPECT_EQ(order(), "changed deleted ");
    EXPECT_EQ(action("changed again"), KeyAction::keep_rewritten);
    EXPECT_EQ(action("deleted again"), KeyAction::keep_rewritten);
    EXPECT_EQ(action("after plan"), KeyAction::keep_newer);
}

TEST_F(PartialRestore, OfANamespaceSelectsNothingOfAnotherControlPlane) {
    const KeySelection prod{KeySelection::Kind::kube_namespace, "prod", "/t1/"};
    EXPECT_TRUE(selects(prod, "/t1/namespaces/prod"));
    EXPECT_TRUE(selects(prod, "/t1/secrets/prod/a"));
    EXPECT_FALSE(selects(prod, "/t10/secrets/prod/a"));
    EXPECT_FALSE(selects(prod, "/registry/secrets/prod/a"));
}

TEST(KubeRoots, AreThePrefixesOfTheNamespaceKubeSystem) {
    KubeRoots roots;
    for (const char* key : {"/t1/namespaces/kube-system", "/all/t2/namespaces/kube-system",
                            "/t3/namespaces/default", "/t4/my-namespaces/kube-system"})
        roots.note(key);
    EXPECT_EQ(roots.found(), (std::set<std::string, std::less<>>{"/all/t2/", "/t1/"}));
    EXPECT_EQ(roots.split("/all/t2/pods/a/b").path, "pods/a/b");
    EXPECT_EQ(roots.split("/t10/pods/a/b").root, "");
    EXPECT_EQ(roots.split("/registry/pods/a/b").root, "/registry/");
}

TEST(KubeRoots, AreNotMadeByAnObjectWithSuchAName) {
    const char* const keys[] = {"/t1/namespaces/kube-system",
                                "/t1/configmaps/namespaces/kube-system"};
    for (const int first : {0, 1}) {
        KubeRoots roots;
        roots.note(keys[first]);
        roots.note(keys[1 - first]);
        EXPECT_EQ(roots.found(), (std::set<std::string, std::less<>>{"/t1/"}));
    }
}

TEST(KubeRoots, AreWrittenAsTheApiServerTakesItsPrefix) {
    for (const char* prefix : {"a/b", "/a/b", "/a//b/"})
        EXPECT_EQ(kube_root_of_prefix(prefix), "/a/b/");
}

TEST_F(PartialRestore, CreatesWhatIsMissingAndKeepsWhatExists) {
    for (const char* key : {"missing", "other", "same"})
        save(key);
    exists("other");
    current.keys["same"] = {"saved"};
    EXPECT_EQ(action("other"), KeyAction::keep);
    EXPECT_EQ(action("same"), KeyAction::same);
    EXPECT_EQ(order(), "missing ");
}

TEST_F(PartialRestore, OverwritesOnlyWhatThePlanHasSeen) {
    options.overwrite = true;
    for (const char* key : {"seen", "changed", "new"})
        save(key);
    exists("seen", 5, 10);
    exists("changed", 5, 11);
    exists("new", 11, 11);
    EXPECT_EQ(action("changed"), KeyAction::keep_newer);
    EXPECT_EQ(action("new"), KeyAction::keep_newer);
    EXPECT_EQ(order(), "seen ");
}

TEST_F(PartialRestore, RecognizesAnObjectThatItHasRestoredBefore) {
    save("a");
    exists("a", 11, 12).uid = "a";
    EXPECT_EQ(action("a"), KeyAction::keep);
}

TEST_F(PartialRestore, WritesAKeyWithALeaseOnlyWhileTheLeaseLasts) {
    saved.selected["a"] = {"saved", 7};
    EXPECT_EQ(action("a"), KeyAction::skip_lease_ended);
    current.leases = {7};
    EXPECT_EQ(action("a"), KeyAction::create);
}

TEST_F(PartialRestore, SkipsWhatKubernetesWouldDeleteAgain) {
    save("deleted").is_terminating = true;
    save("child", "deleted");
    save("replaced");
    exists("replaced").uid = "another";
    save("orphan", "replaced");
    save("stranger", "unknown");
    EXPECT_EQ(action("deleted"), KeyAction::skip_terminating);
    EXPECT_EQ(action("child"), KeyAction::skip_owner_gone);
    EXPECT_EQ(action("orphan"), KeyAction::skip_owner_gone);
    EXPECT_EQ(order(), "stranger ");
}

TEST_F(PartialRestore, GivesNoAddressToTwoServices) {
    save("a").addresses = {"cluster IP 10.0.0.7", "node port 30080"};
    exists("b").addresses = {"node port 30080"};
    EXPECT_EQ(action("a"), KeyAction::skip_address_taken);
}

TEST_F(PartialRestore, LetsTwoControlPlanesHaveTheSameAddress) {
    saved.roots.note("/t1/namespaces/kube-system");
    saved.roots.note("/t2/namespaces/kube-system");
    save("/t1/services/specs/prod/a").addresses = {"node port 30080"};
    exists("/t2/services/specs/prod/b").addresses = {"node port 30080"};
    EXPECT_EQ(action("/t1/services/specs/prod/a"), KeyAction::create);
}

TEST_F(PartialRestore, KnowsKubernetesOrderUnderAnyPrefix) {
    saved.roots.note("/t/namespaces/kube-system");
    for (const char* key : {"/t/namespaces/a", "/t/secrets/a/b", "/t/serviceaccounts/a/b"})
        save(key);
    EXPECT_EQ(order(), "/t/serviceaccounts/a/b /t/secrets/a/b ... /t/namespaces/a ");
}

TEST_F(PartialRestore, NamesTheVolumeThatAClaimHasLost) {
    const std::string claim = "/registry/persistentvolumeclaims/prod/a";
    save(claim).volume = "disk";
    EXPECT_EQ(plan().steps.at(claim).other_key, "/registry/persistentvolumes/disk");
    exists("/registry/persistentvolumes/disk");
    EXPECT_EQ(plan().steps.at(claim).other_key, "");
}

TEST_F(PartialRestore, WritesNothingIntoATerminatingNamespace) {
    options.overwrite = true;
    save("/registry/secrets/prod/a");
    exists("/registry/namespaces/prod").is_terminating = true;
    EXPECT_EQ(plan().blocking_namespace, "prod");
    EXPECT_EQ(order(), "");
}

TEST_F(PartialRestore, WritesOwnersFirstAndTheNamespaceLast) {
    save("/registry/namespaces/prod");
    save("/registry/secrets/prod/token");
    save("/registry/serviceaccounts/prod/a");
    save("web");
    save("set", "web");
    save("pod", "set");
    EXPECT_EQ(order(),
              "/registry/serviceaccounts/prod/a /registry/secrets/prod/token web set ... pod ... "
              "/registry/namespaces/prod ");
}

TEST_F(PartialRestore, KeepsAnOwnerAndItsDependentsInOneTransactionIfTheyFit) {
    save("a");
    save("b");
    save("b1", "b");
    options.transaction_keys_max = 2;
    EXPECT_EQ(order(), "a | b b1 ");
    options.transaction_bytes_max = 1;
    EXPECT_EQ(order(), "a | b | b1 ");
}

TEST_F(PartialRestore, WritesObjectsThatOwnEachOther) {
    save("a", "b");
    save("b", "a");
    EXPECT_EQ(order(), "a b ");
}

TEST_F(PartialRestore, WritesAnIpAddressTogetherWithItsService) {
    save("/registry/ipaddresses/10.0.0.7").service = "prod/a";
    save("/registry/pods/prod/a");
    save("/registry/services/specs/prod/a");
    options.transaction_keys_max = 2;
    EXPECT_EQ(
        order(),
        "/registry/pods/prod/a | /registry/ipaddresses/10.0.0.7 /registry/services/specs/prod/a ");
}

TEST_F(PartialRestore, LeavesTheLeasesOfRunningProgramsAlone) {
    options.exact_prefix = "/registry/";
    save("/registry/masterleases/old");
    exists("/registry/masterleases/new");
    for (const char* key :
         {"/registry/leases/kube-system/apiserver-a", "/registry/leases/kube-node-lease/a"}) {
        save(key);
        exists(key, 5, 11);
        EXPECT_EQ(action(key), KeyAction::skip_heartbeat);
    }
    EXPECT_EQ(order(), "");
}

struct PartialRestoreThatIsExact : PartialRestore {
    PartialRestoreThatIsExact() { options.exact_prefix = "/registry/"; }
};

TEST_F(PartialRestoreThatIsExact, DeletesANamespaceAfterItsObjectsAndBeforeAnyWrite) {
    save("/registry/a");
    exists("/registry/namespaces/later");
    exists("/registry/secrets/later/a");
    EXPECT_EQ(order(), "/registry/secrets/later/a /registry/namespaces/later | /registry/a ");
}

TEST_F(PartialRestoreThatIsExact, TakesBackTheDeletionOfANamespaceThatIsStillTerminating) {
    save("/registry/namespaces/prod");
    save("/registry/secrets/prod/a");
    exists("/registry/namespaces/prod").is_terminating = true;
    EXPECT_EQ(order(), "/registry/secrets/prod/a ... /registry/namespaces/prod ");
    exists("/registry/namespaces/prod", 5, 11).is_terminating = true;
    EXPECT_EQ(plan().blocking_namespace, "prod") << "its deletion began after the plan";
}

TEST_F(PartialRestoreThatIsExact, FreesNoAddressOfAServiceThatStays) {
    save("/registry/a").addresses = {"1"};
    exists("/registry/b").addresses = {"1"};
    save("/registry/b").addresses = {"2"};
    EXPECT_EQ(action("/registry/a"), KeyAction::create);
    exists("/registry/later", 11, 11).addresses = {"2"};
    EXPECT_EQ(action("/registry/b"), KeyAction::skip_address_taken);
    EXPECT_EQ(action("/registry/a"), KeyAction::skip_address_taken);
}

}  // namespace
}  // namespace quorate
