// The Secret with the key that signs the backup, on a real API server.
#include <gtest/gtest.h>

#include "adapters/base/files.hpp"
#include "adapters/kube/backup_secrets.hpp"
#include "adapters/pki/signing_key.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

TEST(BackupKey, ThatWasPrunedIsNotReplacedByANewPod) {
    if (test::ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
    const quorate::test::TempDir dir;
    const Names names{test::fresh_name(), "default"};
    const pki::SigningKey key = *pki::new_signing_key();
    ASSERT_TRUE(replace_file(dir / "old-pod", key.pem));
    for (const char* pod : {"new-pod", "old-pod", "new-pod"})
        ASSERT_TRUE(ensure_backup_key(*test::shared_server().client(), names, dir / pod,
                                      MissingKey::leave, test::patience));
    EXPECT_EQ(pki::read_signing_key(dir / "new-pod")->public_key, key.public_key);
}

TEST(BackupKey, ThatALockOutHasReplacedDoesNotReturnWithAnOldSecret) {
    if (test::ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
    const quorate::test::TempDir dir;
    const Names names{test::fresh_name(), "default"};
    const pki::SigningKey stolen = *pki::new_signing_key();
    const pki::SigningKey key = *pki::next_signing_key(stolen.pem, Instant{});
    ASSERT_TRUE(replace_file(dir / "stale-pod", stolen.pem));
    ASSERT_TRUE(replace_file(dir / "pod", key.pem));
    for (const char* pod : {"stale-pod", "pod", "stale-pod"})
        ASSERT_TRUE(ensure_backup_key(*test::shared_server().client(), names, dir / pod,
                                      MissingKey::leave, test::patience));
    EXPECT_EQ(pki::read_signing_key(dir / "stale-pod")->public_key, key.public_key);
}

}  // namespace
}  // namespace quorate::kube
