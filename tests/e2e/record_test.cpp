// The files in which servers keep the cluster record are lost, damaged or forged. The agreement
// overrules each of them: etcd goes on, and no volume is taken for a rolled-back one.
// tests/kube/api_test.cpp does the same to the record in a ConfigMap.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

struct Record : Lifecycle {
    void expect_untouched(const std::vector<std::string>& ids) {
        cluster().await_steady(3);
        EXPECT_EQ(cluster().member_ids(3), ids) << "no member joined afresh";
        for (const int i : {0, 1, 2})
            EXPECT_TRUE(cluster().set_aside(i).empty()) << i;
        EXPECT_EQ(cluster().record().epoch, Epoch{1});
        EXPECT_TRUE(writer().goes_on());
    }
};

TEST_F(Record, ACopyThatIsDeletedOrCutUnderARunningAgentIsWrittenAgain) {
    const auto ids = form().member_ids(3);
    const pid_t etcd = cluster().etcd_pid(0);
    fs::remove(cluster().server(0).record());
    std::ofstream(cluster().server(1).record()) << "{\"revision\": \"7";
    for (const int i : {0, 1})
        cluster().await("the copy", [&] {
            return machine::read_record(cluster().server(i).record())
                .value_or(std::nullopt)
                .has_value();
        });
    expect_untouched(ids);
    EXPECT_EQ(cluster().etcd_pid(0), etcd) << "it was never stopped";
}

// The record of an empty cluster would found one over the existing one.
TEST_F(Record, CopiesThatAreLostOrForgedWhileNothingRunsCountForNothing) {
    const auto ids = form().member_ids(3);
    cluster().stop_all();
    nlohmann::json forged = nlohmann::json::parse(text_of(cluster().layout().record()));
    forged.update({{"revision", "1000000"}, {"epoch", "2"}, {"stage", "forming"}});
    for (const int i : {0, 1})
        std::ofstream(cluster().server(i).record()) << forged;
    for (const int i : {0, 1, 2})
        for (const fs::path& copy : {cluster().server(i).setup(), cluster().server(i).desired()})
            fs::remove(copy);
    fs::remove(cluster().server(2).record());
    cluster().start();
    expect_untouched(ids);
}

TEST_F(Record, AServerThatHasLostAllButItsVolumeKeepsItsMember) {
    const auto ids = form().member_ids(3);
    cluster().stop_all();
    fs::remove_all(cluster().server(0).cluster());
    cluster().start();
    expect_untouched(ids);
}

TEST_F(Record, ThatWentBackOnAllServersWhileNothingRanIsPutForward) {
    const auto ids = form().member_ids(3);
    cluster().stop_all();
    const auto older = [&](int i) {
        return fs::path(cluster().server(i).acceptor()).concat(".old");
    };
    for (const int i : {0, 1, 2})
        fs::copy_file(cluster().server(i).acceptor(), older(i));
    cluster().start();  // the nonces are now other ones than in the copy
    cluster().await_steady(3);
    cluster().stop_all();
    const RecordRevision newest = cluster().record().revision;
    for (const int i : {0, 1, 2})
        fs::rename(older(i), cluster().server(i).acceptor());
    cluster().start();
    cluster().await("a newer record", [&] { return cluster().record().revision > newest; });
    expect_untouched(ids);
}

}  // namespace
}  // namespace quorate::e2e
