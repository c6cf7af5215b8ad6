// Certificates are renewed while etcd and agents use them.
#include "adapters/agent/certificates.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>

#include "adapters/pki/pki.hpp"
#include "adapters/status/prompt.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

const std::vector<std::string> names{"localhost", "127.0.0.1"};

Instant days_ago(std::int64_t days) {
    return Instant{(std::int64_t{std::time(nullptr)} - days * 86'400) * 1'000'000};
}

struct CertificatesTest : testing::Test {
    // Creates certificates that are `days` old and were not checked since.
    void make(std::int64_t days) {
        ASSERT_TRUE(pki::ensure_pki(dir, names, days_ago(days)));
        ASSERT_TRUE(pki::ensure_certificate(dir, "agent-1", "agent-1.quorate", days_ago(days)));
    }
    Instant end_of(const std::string& name) const {
        return pki::validity_of(dir / (name + ".crt"))->end;
    }
    // Runs until the certificates have been checked `times` times.
    void look(std::size_t times, Span period = milliseconds(1)) {
        CertificatesSpec spec = certificates_of(dir, names, Ordinal{1});
        spec.period = period;
        Certificates certificates(loop, tasks, std::move(spec),
                                  {[&](log::Level, const std::string& line) {
                                       said.push_back(line);
                                       if (stops_when_logged) loop.post([this] { loop.stop(); });
                                   },
                                   [&](const std::string& name, Instant end) {
                                       expiries[name] = end;
                                       if (name != "ca") return;
                                       ++looks;
                                       if (looks == times) loop.post([this] { loop.stop(); });
                                       if (looks == 1 && after_first_look) after_first_look();
                                   }});
        certificates.start();
        loop.run();
        warning = spell(Prompt(), certificates.warning());
        refused = certificates.etcd_is_refused();
        tasks.stop();
    }

    test::TempDir home;
    const fs::path dir = home / "pki";
    Loop loop;
    Tasks tasks{loop, 1};
    std::vector<std::string> said;
    std::map<std::string, Instant> expiries;
    std::size_t looks = 0;
    std::function<void()> after_first_look;
    bool stops_when_logged = false;
    std::string warning;
    bool refused = false;
};

TEST_F(CertificatesTest, ThoseOfADistantPastAreRenewedAndTheirEndIsReported) {
    make(300);
    const Instant authority = end_of("ca");
    look(1);
    for (const char* name : {"peer", "client", "agent-1"}) {
        EXPECT_GT(end_of(name), days_ago(-300)) << name;
        EXPECT_EQ(expiries.at(name), end_of(name)) << name;
    }
    EXPECT_EQ(end_of("ca"), authority);
    EXPECT_EQ(expiries.at("ca"), authority);
}

TEST_F(CertificatesTest, ThoseThatAreNewStay) {
    make(1);
    const Instant peer = end_of("peer");
    look(3);
    EXPECT_EQ(end_of("peer"), peer);
    EXPECT_THAT(said, ElementsAre());
}

TEST_F(CertificatesTest, WhatCannotBeRenewedIsReportedOnce) {
    make(300);
    fs::rename(dir / "ca.key", dir / "ca.key.away");
    look(3);
    EXPECT_THAT(said, ElementsAre(HasSubstr("ca.key")));
    EXPECT_LT(end_of("peer"), days_ago(-100)) << "its expiry is reported all the same";
    EXPECT_EQ(warning, "") << "there is time";
}

// For example, files of an old backup are restored. They are not left until the next hourly check.
TEST_F(CertificatesTest, FilesThatWereReplacedAreLookedAtAtOnce) {
    make(1);
    after_first_look = [this] {
        ASSERT_TRUE(pki::renew(dir, {"peer"}, days_ago(400)));
        EXPECT_LT(end_of("peer"), days_ago(0));
    };
    look(2, hours(1));
    EXPECT_GT(end_of("peer"), days_ago(-300));
}

TEST_F(CertificatesTest, OneThatIsDueWithinTheHourIsRenewedThen) {
    make(1);
    // Two thirds of its 366 days, of which one is dated back, are over in three seconds.
    const Span lived{(hours(24) * 366).us / 3 * 2 - hours(24).us};
    ASSERT_TRUE(pki::renew(dir, {"peer"}, days_ago(0) + seconds(3) - lived));
    const Instant before = end_of("peer");
    after_first_look = [&] {
        if (end_of("peer") > before) loop.stop();  // if the machine is slower than that
    };
    look(2, hours(1));
    EXPECT_GT(end_of("peer"), before);
}

TEST_F(CertificatesTest, OneFromTheFutureIsOfAWrongClockAndIssuedAnew) {
    make(1);
    ASSERT_TRUE(pki::renew(dir, {"peer"}, days_ago(-30)));
    look(1);
    EXPECT_LT(end_of("peer"), days_ago(-366));
}

TEST_F(CertificatesTest, AnExpiredOneThatCannotBeRenewedIsAWarningAndRefusesConnections) {
    make(400);
    fs::rename(dir / "ca.key", dir / "ca.key.away");
    look(1);
    EXPECT_TRUE(refused);
    EXPECT_THAT(warning, HasSubstr("certificate "));
    EXPECT_THAT(warning, HasSubstr("expired "));
    EXPECT_THAT(warning, HasSubstr("ca.key"));
}

struct MissingCertificateFile : CertificatesTest, testing::WithParamInterface<const char*> {};

TEST_P(MissingCertificateFile, IsAWarningHoweverNewTheCertificateWas) {
    make(1);
    stops_when_logged = true;
    after_first_look = [this] { fs::rename(dir / GetParam(), home / "away"); };
    look(0);
    EXPECT_THAT(warning, HasSubstr("cannot be read"));
    EXPECT_THAT(warning, HasSubstr(dir.string()));
    const std::string lost = GetParam();
    EXPECT_EQ(refused, lost == "pairs" || lost == "peer.key") << "etcd needs its own pair";
}
INSTANTIATE_TEST_SUITE_P(Each, MissingCertificateFile,
                         testing::Values("pairs", "ca.crt", "peer.key", "agent-1.key"));

TEST_F(CertificatesTest, AnAuthorityThatEndsSoonWantsToBeReplaced) {
    make(3640);
    look(1);
    EXPECT_FALSE(refused);
    EXPECT_THAT(warning, HasSubstr("quorate certificates rotate --ca"));
}

}  // namespace
}  // namespace quorate::agent
