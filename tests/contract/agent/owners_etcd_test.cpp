// How the start of an adopted etcd is read, and passed on. tests/deploy/adoption_test.py gives the
// results to real releases.
#include "adapters/config/owners_etcd.hpp"

#include <gmock/gmock.h>

namespace quorate::agent {
namespace {

OwnersEtcd started_with(std::vector<std::string> arguments, std::vector<std::string> variables) {
    arguments.insert(arguments.begin(), "/usr/bin/etcd");
    return OwnersEtcd::of({"etcd.service", arguments, std::move(variables), "/srv"}).value();
}

TEST(OwnersEtcd, ReadsFlagsInEachFormOfGo) {
    const EtcdOptions expected{{"name", "a"}, {"quota", "-1"}, {"auto-tls", "true"}, {"x", "b=c"}};
    EXPECT_EQ(expected, options_in({"-name", "a", "--quota", "-1", "--auto-tls", "--x=b=c"}));
}

TEST(OwnersEtcd, FindsTheDataWhereEtcdPutsItByDefault) {
    EXPECT_EQ("/srv/a.etcd", started_with({}, {"ETCD_NAME=a", "ETCD_DATA_DIR="}).data_directory());
}

TEST(OwnersEtcd, NamesAChangedOptionOnlyOnce) {
    const OwnersEtcd etcd = started_with({"--name", "a", "--initial-cluster", "a=old"},
                                         {"ETCD_INITIAL_CLUSTER_STATE=new", "TZ=UTC"});
    const auto launch =
        etcd.launch({{"initial-cluster", "a=b"}, {"initial-cluster-state", "existing"}}, {})
            .value();
    EXPECT_THAT(launch.arguments, testing::ElementsAre("--name", "a", "--initial-cluster=a=b",
                                                       "--initial-cluster-state=existing"));
    EXPECT_THAT(launch.environment, testing::ElementsAre("TZ=UTC"));
}

TEST(OwnersEtcd, RefusesASwitchOnlyIfItIsOn) {
    EXPECT_FALSE(started_with({}, {"ETCD_FORCE_NEW_CLUSTER=1"}).check_options());
    EXPECT_TRUE(started_with({"--force-new-cluster=false"}, {}).check_options());
}

}  // namespace
}  // namespace quorate::agent
