// The certificates of a directory. The Tls cases of tests/contract/etcd show that etcd accepts them
// on both ports, and that clients accept them too.
#include "adapters/pki/pki.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <atomic>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <map>
#include <thread>

#include "adapters/pki/x509.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::pki {
namespace {

namespace fs = std::filesystem;
using Files = std::map<std::string, std::string>;

constexpr Instant start{1'800'000'000'000'000};

constexpr Span days(std::int64_t n) { return hours(24 * n); }

unsigned mode_of(const fs::path& path) {
    struct stat found {};
    return ::stat(path.c_str(), &found) == 0 ? found.st_mode & 0777 : 0;
}

bool verified_for(const fs::path& file, const char* name) {
    std::FILE* stream = std::fopen(file.c_str(), "r");
    X509* certificate = PEM_read_X509(stream, nullptr, nullptr, nullptr);
    std::fclose(stream);
    const bool good = X509_check_ip_asc(certificate, name, 0) == 1 ||
                      X509_check_host(certificate, name, 0, 0, nullptr) == 1;
    X509_free(certificate);
    return good;
}

Instant begin_of(const fs::path& file) {
    std::FILE* stream = std::fopen(file.c_str(), "r");
    X509* certificate = PEM_read_X509(stream, nullptr, nullptr, nullptr);
    std::fclose(stream);
    std::tm broken_down{};
    ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &broken_down);
    X509_free(certificate);
    return Instant{std::int64_t{::timegm(&broken_down)} * 1'000'000};
}

bool is_a_pair(const std::string& certificate, const std::string& key) {
    const auto certificates = certificates_in(certificate);
    const Key own = key_in(key);
    return !certificates.empty() && own && belong_together(certificates.front().get(), own.get());
}

class Pki : public testing::Test {
  protected:
    // The files that have a name of their own; `pairs` is the directory to which their links point.
    Files files() const {
        Files found;
        for (const auto& entry : fs::directory_iterator(dir))
            if (entry.path().filename() != "pairs")
                found[entry.path().filename().string()] = test::text_of(entry.path());
        return found;
    }
    bool has_pair(const std::string& name) const {
        return is_a_pair(test::text_of(dir / (name + ".crt")),
                         test::text_of(dir / (name + ".key")));
    }
    Result<void> ensure(Instant now) const {
        return ensure_pki(dir, {"localhost", "127.0.0.1"}, now);
    }
    void write(const char* name, const std::string& text) const {
        std::ofstream(dir / name) << text;
    }

    test::TempDir temp;
    fs::path dir = temp / "deep" / "pki";
};

TEST_F(Pki, AllFilesAreMadeAndKeysAreTheOwnersAlone) {
    ASSERT_TRUE(ensure_pki(dir, {"localhost", "127.0.0.1", "::1"}));
    EXPECT_EQ(mode_of(dir), 0700U);
    for (const char* name : {"ca.key", "peer.key", "client.key"})
        EXPECT_EQ(mode_of(dir / name), 0600U) << name;
    for (const char* name : {"ca.crt", "peer.crt", "client.crt"})
        EXPECT_TRUE(fs::exists(dir / name)) << name;
    for (const char* name : {"localhost", "127.0.0.1", "::1"})
        EXPECT_TRUE(verified_for(dir / "peer.crt", name)) << name;
    EXPECT_EQ(files().size(), 6U);
    // No unfinished files remain beside it.
    EXPECT_EQ(std::distance(fs::directory_iterator(dir.parent_path()), fs::directory_iterator()),
              1);
}

TEST_F(Pki, ASecondCallChangesNothing) {
    ASSERT_TRUE(ensure(start));
    const Files before = files();
    ASSERT_TRUE(ensure(start + days(200)));
    EXPECT_EQ(files(), before);
}

TEST_F(Pki, AnEmptyDirectoryIsFilled) {
    fs::create_directories(dir);
    ASSERT_TRUE(ensure(start));
    EXPECT_EQ(files().size(), 6U);
    EXPECT_EQ(mode_of(dir), 0700U);
}

// A stolen key is worthless after the next renewal but one.
TEST_F(Pki, CertificatesPastTwoThirdsAreRenewedWithNewKeys) {
    ASSERT_TRUE(ensure(start));
    Files before = files();
    ASSERT_TRUE(ensure(start + days(250)));
    Files after = files();
    for (const char* name : {"peer.crt", "client.crt", "peer.key", "client.key"})
        EXPECT_NE(after[name], before[name]) << name;
    EXPECT_TRUE(has_pair("peer"));
    EXPECT_TRUE(has_pair("client"));
    EXPECT_EQ(mode_of(dir / "peer.key"), 0600U);
    for (const char* name : {"ca.crt", "ca.key"})
        EXPECT_EQ(after[name], before[name]) << name;
    EXPECT_EQ(after.size(), 6U);
    ASSERT_TRUE(ensure(start + days(251)));
    EXPECT_EQ(files(), after);
}

TEST_F(Pki, AnExpiredCertificateIsRenewedToo) {
    ASSERT_TRUE(ensure(start));
    Files before = files();
    ASSERT_TRUE(ensure(start + days(1000)));
    EXPECT_NE(files()["peer.crt"], before["peer.crt"]);
}

TEST_F(Pki, ANewNameIsAddedToThePeerCertificate) {
    ASSERT_TRUE(ensure(start));
    Files before = files();
    ASSERT_TRUE(ensure_pki(dir, {"127.0.0.1", "etcd-1.example"}, start));
    EXPECT_TRUE(verified_for(dir / "peer.crt", "etcd-1.example"));
    EXPECT_EQ(files()["client.crt"], before["client.crt"]);
}

TEST_F(Pki, ACertificateOfItsOwnNamesItsHolderAloneAndIsKept) {
    ASSERT_TRUE(ensure(start));
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start));
    EXPECT_TRUE(verified_for(dir / "agent-1.crt", "agent-1.quorate"));
    EXPECT_FALSE(verified_for(dir / "agent-1.crt", "agent-2.quorate"));
    EXPECT_FALSE(verified_for(dir / "agent-1.crt", "localhost"));
    EXPECT_FALSE(verified_for(dir / "peer.crt", "agent-1.quorate"));
    EXPECT_EQ(mode_of(dir / "agent-1.key"), 0600U);
    Files before = files();
    ASSERT_TRUE(ensure(start + days(1)));
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start + days(1)));
    EXPECT_EQ(files(), before);
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start + days(250)));
    EXPECT_NE(files()["agent-1.crt"], before["agent-1.crt"]);
    EXPECT_TRUE(has_pair("agent-1"));
}

TEST_F(Pki, AKeyThatACrashLeftWithoutItsCertificateIsMadeAnew) {
    ASSERT_TRUE(ensure(start));
    write("agent-1.key", "half a k");
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start));
    EXPECT_TRUE(verified_for(dir / "agent-1.crt", "agent-1.quorate"));
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start)) << "key and all";
}

TEST_F(Pki, WithoutACaNoCertificateIsMade) {
    EXPECT_FALSE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start));
}

TEST_F(Pki, CertificatesHoldForClocksADayBehind) {
    ASSERT_TRUE(ensure(start));
    for (const char* name : {"ca.crt", "peer.crt", "client.crt"})
        EXPECT_EQ(begin_of(dir / name), start - days(1)) << name;
}

TEST_F(Pki, SeveralAgentsMayStartAtOnce) {
    const auto at_once = [&](Instant now) {
        std::vector<std::thread> agents;
        std::atomic<int> good = 0;
        for (int count = 0; count < 8; ++count)
            agents.emplace_back([&] { good += ensure(now) ? 1 : 0; });
        for (std::thread& agent : agents)
            agent.join();
        return good.load();
    };
    EXPECT_EQ(at_once(start), 8);
    EXPECT_EQ(files().size(), 6U);
    EXPECT_EQ(at_once(start + days(300)), 8);
    EXPECT_EQ(files().size(), 6U);
    EXPECT_EQ(mode_of(dir / "peer.crt"), 0644U);
    EXPECT_TRUE(ensure(start + days(300)));
}

// Reads the files as etcd does at each handshake. If the pair was replaced during the read, the
// certificate is another one a moment later.
TEST_F(Pki, ACertificateAndItsKeyBelongTogetherAtEveryInstant) {
    ASSERT_TRUE(ensure(start));
    std::atomic<bool> over = false;
    std::thread renewing([&] {
        for (int count = 0; count < 20; ++count)
            EXPECT_TRUE(renew(dir, {"peer"}, start));
        over = true;
    });
    std::size_t read = 0;
    while (!over) {
        const std::string certificate = test::text_of(dir / "peer.crt");
        const std::string key = test::text_of(dir / "peer.key");
        if (certificate.empty() || test::text_of(dir / "peer.crt") != certificate) continue;
        EXPECT_TRUE(is_a_pair(certificate, key));
        ++read;
    }
    renewing.join();
    EXPECT_GT(read, 0U);
    EXPECT_EQ(std::distance(fs::directory_iterator(dir / "pairs"), fs::directory_iterator()), 6)
        << "a link and a directory each; former keys are gone";
}

TEST_F(Pki, PlainFilesOfAnEarlierReleaseAreRenewedLikeOthers) {
    ASSERT_TRUE(ensure(start));
    const Files before = files();
    fs::remove_all(dir);
    fs::create_directories(dir);
    for (const auto& [name, text] : before)
        write(name.c_str(), text);
    ASSERT_TRUE(ensure(start + days(1)));
    EXPECT_EQ(files(), before);
    ASSERT_TRUE(ensure(start + days(250)));
    EXPECT_NE(files().at("peer.key"), before.at("peer.key"));
    EXPECT_TRUE(has_pair("peer"));
    EXPECT_EQ(files().size(), 6U);
}

TEST_F(Pki, AllThatItSignsIsIssuedAnewForTheSameNames) {
    ASSERT_TRUE(ensure_pki(dir, {"etcd-1.example", "127.0.0.1", "::1"}, start));
    ASSERT_TRUE(ensure_certificate(dir, "agent-1", "agent-1.quorate", start));
    write("notes.crt", test::text_of(dir / "ca.crt"));  // not made by this library
    const Files before = files();
    const auto renewed = renew(dir, {}, start + days(1));
    ASSERT_TRUE(renewed);
    EXPECT_THAT(*renewed, testing::ElementsAre("agent-1", "client", "peer"));
    for (const char* name : {"etcd-1.example", "127.0.0.1", "::1"})
        EXPECT_TRUE(verified_for(dir / "peer.crt", name)) << name;
    EXPECT_TRUE(verified_for(dir / "agent-1.crt", "agent-1.quorate"));
    for (const char* name : {"peer.key", "client.key", "agent-1.key"})
        EXPECT_NE(files().at(name), before.at(name)) << name;
    for (const char* name : {"ca.crt", "ca.key", "notes.crt"})
        EXPECT_EQ(files().at(name), before.at(name)) << name;
}

TEST_F(Pki, TheListSaysWhatEachIsForAndWhenItEnds) {
    ASSERT_TRUE(ensure(start));
    const auto listed = list(dir);
    ASSERT_TRUE(listed);
    ASSERT_EQ(listed->size(), 3U);
    const Listed& ca = listed->front();
    EXPECT_EQ(ca.file, "ca.crt");
    EXPECT_EQ(ca.signed_by, ca.fingerprint);
    const Listed& client = (*listed)[1];
    EXPECT_EQ(client.subject, "quorate client");
    EXPECT_EQ(client.signed_by, ca.fingerprint);
    EXPECT_EQ(client.end, start + days(365));
    EXPECT_LT(client.due, start + days(244));
    EXPECT_FALSE(list(temp / "nowhere"));
}

TEST_F(Pki, AnExpiredCaIsRefused) {
    ASSERT_TRUE(ensure(start));
    const auto late = ensure(start + days(3653));
    ASSERT_FALSE(late);
    EXPECT_THAT(late.error().what, testing::HasSubstr("expired"));
}

TEST_F(Pki, AMissingFileIsRefusedAndNothingIsOverwritten) {
    for (const char* name :
         {"ca.crt", "ca.key", "peer.crt", "peer.key", "client.crt", "client.key"}) {
        fs::remove_all(dir);
        ASSERT_TRUE(ensure(start));
        fs::remove(dir / name);
        const Files before = files();
        const auto again = ensure(start + days(300));
        ASSERT_FALSE(again) << name;
        EXPECT_EQ(again.error().where, (dir / name).string());
        EXPECT_EQ(files(), before) << name;
    }
}

TEST_F(Pki, ADamagedFileIsRefusedByName) {
    for (const char* name :
         {"ca.crt", "ca.key", "peer.crt", "peer.key", "client.crt", "client.key"}) {
        fs::remove_all(dir);
        ASSERT_TRUE(ensure(start));
        write(name, "-----BEGIN");
        const Files before = files();
        const auto again = ensure(start + days(300));
        ASSERT_FALSE(again) << name;
        EXPECT_EQ(again.error().where, (dir / name).string());
        EXPECT_EQ(files(), before) << name;
    }
}

TEST_F(Pki, FilesOfAnotherCaAreRefused) {
    ASSERT_TRUE(ensure(start));
    const Files first = files();
    const fs::path other = temp / "other";
    ASSERT_TRUE(ensure_pki(other, {"localhost", "127.0.0.1"}, start));
    for (const char* name : {"peer.crt", "peer.key"})
        fs::copy_file(other / name, dir / name, fs::copy_options::overwrite_existing);
    const auto mixed = ensure(start);
    ASSERT_FALSE(mixed);
    EXPECT_THAT(mixed.error().what, testing::HasSubstr("not signed by"));
    write("peer.crt", first.at("peer.crt"));
    const auto keyless = ensure(start);
    ASSERT_FALSE(keyless);
    EXPECT_THAT(keyless.error().what, testing::HasSubstr("does not match"));
}

TEST_F(Pki, ADirectoryOfSomethingElseIsRefused) {
    fs::create_directories(dir);
    write("notes.txt", "mine");
    EXPECT_FALSE(ensure(start));
    EXPECT_EQ(files().size(), 1U);
}

TEST_F(Pki, MalformedNamesAreRefusedBeforeAnythingIsMade) {
    for (const char* name : {"", "a b", "a,DNS:evil", "*.example", "http://host"})
        EXPECT_FALSE(ensure_pki(dir, {name}, start)) << name;
    EXPECT_FALSE(ensure_pki(dir, {}, start));
    EXPECT_FALSE(fs::exists(dir));
}

}  // namespace
}  // namespace quorate::pki
