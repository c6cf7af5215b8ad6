// quorate certificates in the directory of a cluster that does not run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <fstream>

#include "adapters/machine/home.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/server/joining.hpp"
#include "adapters/server/loopback.hpp"
#include "tests/contract/cli/exit_codes.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate {
namespace {

namespace fs = std::filesystem;
using test::Ran;
using test::usage;
using testing::HasSubstr;

Instant years_ago(std::int64_t years) {
    return Instant{(std::int64_t{std::time(nullptr)} - years * 365 * 86'400) * 1'000'000};
}

struct CertificateVerbs : testing::Test {
    // The one server of `quorate up`, whose CA is of that age.
    void make(std::int64_t years) const {
        machine::Setup setup;
        setup.etcd = "/usr/bin/etcd";
        ASSERT_TRUE(servers::found_on_loopback(layout, servers::first_config({}, {}, setup).value(),
                                               1, [](const auto&) { return Result<void>(); }));
        ASSERT_TRUE(write_replica_count(layout, 1));
        if (years == 0) return;
        auto stopped = servers::StoppedServers::open(layout);
        const auto age = [&](machine::SharedConfig& config, const auto&) {
            config.ca = pki::make_ca(years_ago(years)).value();
            return Result<void>();
        };
        ASSERT_TRUE(servers::change_shared_config(stopped.value().asker(), age));
    }
    Ran quorate(std::vector<std::string> words) const {
        words.insert(words.begin(), {test::quorate_binary(), "certificates"});
        words.insert(words.end(), {"--dir", dir.path()});
        return test::run(words);
    }
    std::string authority() const {
        return pki::fingerprints_in(test::text_of(pki / "ca.crt")).front();
    }

    const test::TempDir dir;
    const machine::Layout layout{dir.path(), Ordinal{0}};
    const fs::path pki = layout.pki();
};

TEST_F(CertificateVerbs, TheListSaysWhatThereIsAndWhatClientsNeed) {
    make(0);
    const Ran listed = quorate({"list"});
    EXPECT_EQ(listed.status, 0) << listed.err;
    for (const char* part : {"FILE", "peer.crt", "etcd server and peer connections",
                             "quorate client", "client add NAME"})
        EXPECT_THAT(listed.out, HasSubstr(part));
    const Ran json = quorate({"list", "--output", "json"});
    EXPECT_THAT(json.out, HasSubstr("\"signed_by\": \"" + authority() + "\""));
    EXPECT_THAT(json.out, HasSubstr("\"authority\": \"settled\""));
}

TEST_F(CertificateVerbs, TheCaIsReplacedInTwoSteps) {
    make(0);
    const std::string first = authority();
    const Ran prepared = quorate({"rotate", "--ca"});
    EXPECT_EQ(prepared.status, 0) << prepared.err;
    EXPECT_THAT(prepared.out, HasSubstr("quorate certificates rotate --ca --finish --dir "));
    EXPECT_THAT(quorate({"list"}).out, HasSubstr("copies of the certificates now need"));
    EXPECT_THAT(test::text_of(pki / "ca.crt"), HasSubstr("-----END CERTIFICATE-----\n-----BEGIN"));
    EXPECT_EQ(quorate({"rotate", "--ca", "--finish"}).status, 0);
    EXPECT_NE(authority(), first);
    EXPECT_TRUE(pki::ensure_pki(pki, {"localhost"}));
}

TEST_F(CertificateVerbs, TheSecondStepAloneNamesTheClientsThatItWouldCutOff) {
    make(0);
    const std::string before = test::text_of(pki / "ca.crt");
    const Ran finished = quorate({"rotate", "--ca", "--finish"});
    EXPECT_EQ(finished.status, 5);
    EXPECT_THAT(finished.err, HasSubstr("kube-apiserver"));
    EXPECT_EQ(test::text_of(pki / "ca.crt"), before);
}

TEST_F(CertificateVerbs, AnExpiredAuthorityIsReplacedWithTheCommandThatNamesIt) {
    make(11);
    const auto expired = pki::ensure_pki(pki, {"localhost"});
    ASSERT_FALSE(expired);
    EXPECT_THAT(expired.error().what, HasSubstr("quorate certificates rotate --ca --finish"));
    const Ran replaced = quorate({"rotate", "--ca", "--finish"});
    EXPECT_EQ(replaced.status, 0) << replaced.err;
    EXPECT_TRUE(pki::ensure_pki(pki, {"localhost"}));
}

TEST_F(CertificateVerbs, WhatCannotBeDoneIsSaidInOneLine) {
    EXPECT_EQ(quorate({"rotate", "--finish"}).status, usage);
    EXPECT_EQ(quorate({"list"}).status, usage);
}

}  // namespace
}  // namespace quorate
