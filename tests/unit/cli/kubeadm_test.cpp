// What Quorate reads and writes of kubeadm's files. tests/deploy/kubeadm_test.py has real kubeadm.
#include <gmock/gmock.h>

#include "adapters/kubeadm/cluster_configuration.hpp"
#include "adapters/kubeadm/shared_settings.hpp"
#include "adapters/pki/owners_ca.hpp"
#include "adapters/pki/pki.hpp"
#include "core/rules/kubeadm_node.hpp"
#include "tests/support/temp_dir.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"

namespace quorate::kubeadm {

TEST(KubeadmConfiguration, KeepsEveryByteButThoseOfEtcd) {
    const std::string before = "apiServer:\n  note: \"true\"  # é\n  etcd: \"1\"\n";
    const std::string etcd = "etcd:\n  local:\n    dataDir: /var/lib/etcd\n";
    const auto parsed = parse_cluster_configuration(before + etcd + "kind: C\nz: 1\n").value();
    EXPECT_EQ(parsed.etcd, etcd);
    EXPECT_EQ(parsed.with_etcd("etcd: {}\n"), before + "etcd: {}\nkind: C\nz: 1\n");
}

TEST(KubeadmConfiguration, WithoutEtcdIsLocalAndCanBecomeExternal) {
    const auto parsed = parse_cluster_configuration("kind: C").value();
    const StaticPod api_server{
        "", {"kube-apiserver", "--etcd-servers=https://127.0.0.1:2379"}, {}, ""};
    EXPECT_FALSE(parsed.is_external);
    EXPECT_TRUE(parse_cluster_configuration(parsed.with_etcd(external_etcd_for(api_server).value()))
                    ->is_external);
}

TEST(KubeadmFiles, OfAnotherShapeAreRefused) {
    for (const char* text : {"", "7", "[a]", "{etcd: {}, kind: C}"})
        EXPECT_FALSE(parse_cluster_configuration(text)) << text;
    for (const char* text :
         {"", "spec: 7", "spec: {containers: {a: b}}", "spec: {containers: [[]]}"})
        EXPECT_FALSE(parse_static_pod(text, "etcd.yaml")) << text;
}

TEST(KubeadmImage, HasTheVersionOfItsTag) {
    for (const char* image : {"host:5000/etcd:3.5.21-0", "etcd:v3.5.21", "etcd:3.5.21-0@sha256:12"})
        EXPECT_EQ((StaticPod{image, {}, {}, ""}.image_version()), (Version{3, 5, 21})) << image;
}

TEST(KubeadmUnit, GetsNoFurtherLineOrWordFromAFlag) {
    EXPECT_THAT(cli::pod_unit_text({"", {"etcd", "--a=%h $B ;\nUser=x"}, {}, "/"}),
                testing::EndsWith("\n  --a=%%h\\x20$$B\\x20\\x3b\\x0aUser=x\n"));
}

TEST(KubeadmTemplate, GivesANewNodeItsOwnAddressAndLeavesOthersAlone) {
    const auto flags = [](const std::string& name, const std::string& host) {
        return std::vector{"--name=" + name,
                           "--initial-advertise-peer-urls=https://" + host + ":2380",
                           "--advertise-client-urls=https://" + host + ":2379",
                           "--listen-metrics-urls=http://10.0.0.11:2381,http://" + host + ":2381"};
    };
    const ReplicaAddress member{"d", "https://[fd::4]:2380", "https://[fd::4]:2379"};
    EXPECT_EQ(template_for(member, {"", "", "", flags("a", "10.0.0.1")}).value().arguments,
              flags("d", "[fd::4]"));
}

TEST(KubeadmCertificate, IsRenewedOnlyWhenDueAndByItsOwnCaWhileThatLasts) {
    const test::TempDir dir;
    const auto file = dir.path() / "peer.crt";
    const pki::Ca ca = pki::make_ca().value();
    ASSERT_TRUE(pki::issue_pair(file, ca, "a", {"a"}));
    const pki::Validity first = pki::validity_of(file).value();
    EXPECT_FALSE(pki::renew_if_due(file, ca, first.due - hours(1)).value());
    EXPECT_FALSE(pki::renew_if_due(file, pki::make_ca().value(), first.due).value());
    EXPECT_FALSE(pki::renew_if_due(file, ca, first.due + hours(24) * 4'000).value());
    EXPECT_TRUE(pki::renew_if_due(file, ca, first.end + hours(24) * 7).value());
    const pki::Validity second = pki::validity_of(file).value();
    EXPECT_GT(second.begin, first.end);
    EXPECT_EQ(second.end - second.begin, first.end - first.begin);
}

TEST(KubeadmCertificate, IsRenewedAgainOnceAClockThatWasAheadIsCorrected) {
    const test::TempDir dir;
    const auto file = dir.path() / "peer.crt";
    const pki::Ca ca = pki::make_ca().value();
    ASSERT_TRUE(pki::issue_pair(file, ca, "a", {"a"}));
    const pki::Validity first = pki::validity_of(file).value();
    ASSERT_TRUE(pki::renew_if_due(file, ca, first.end).value());
    EXPECT_FALSE(pki::renew_if_due(file, ca, Instant{}).value()) << "a clock that was never set";
    const Instant corrected = first.begin + hours(48);
    EXPECT_TRUE(pki::renew_if_due(file, ca, corrected).value());
    EXPECT_LE(pki::validity_of(file).value().begin, corrected);
}

TEST(KubeadmControlPlane, IsRestartedOnceAndOnlyWhenTheMemberOfANewEpochServes) {
    ClusterRecord record;
    record.epoch = Epoch{2};
    record.replicas[Ordinal{0}].member_id = MemberId{8};
    EXPECT_TRUE(control_plane_is_stale(record, Ordinal{0}, MemberId{8}, Epoch{1}));
    EXPECT_FALSE(control_plane_is_stale(record, Ordinal{0}, MemberId{7}, Epoch{1}));
    EXPECT_FALSE(control_plane_is_stale(record, Ordinal{0}, MemberId{8}, Epoch{2}));
}

}  // namespace quorate::kubeadm
