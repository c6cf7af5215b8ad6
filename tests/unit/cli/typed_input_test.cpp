// Input as people type it, and the files of other programs by the rules of those programs.
#include <gmock/gmock.h>
#include <unistd.h>

#include <array>
#include <sstream>

#include "adapters/backup/stored_retention.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/stored_spelling.hpp"
#include "adapters/base/typed_time.hpp"
#include "adapters/base/units.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/config/etcd_file.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/config/yaml_reader.hpp"
#include "adapters/server/setup/setup.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate {
namespace {

using agent::Assignments;
using agent::EtcdOptions;
using testing::HasSubstr;

TEST(TypedSize, HasTheUnitsOfKubernetesAndOfDisks) {
    for (const char* text : {"8Gi", "8GiB", "8 gib", "8589934592", "8192Mi", "7GiB1024MiB"})
        EXPECT_EQ(parse_size(text), Bytes{8ULL << 30}) << text;
    for (const char* text : {"8G", "8GB", "8 gb", "8000M", "0.008TB"})
        EXPECT_EQ(parse_size(text), Bytes{8'000'000'000}) << text;
    EXPECT_EQ(parse_size("1.5GiB"), Bytes{1536 << 20});
}

TEST(TypedSize, IsNoneIfItIsUnclear) {
    for (const char* text : {"", "G", "-1", "-1G", "1,5G", "1.5", "1.2.3G", "8 8G", "9999999TiB"})
        EXPECT_EQ(parse_size(text), std::nullopt) << text;
}

TEST(TypedDuration, HasFractionsWeeksAndWords) {
    for (const char* text : {"1.5h", "90 minutes", "1h 30min", "1H30Min", "1 hour 30 mins"})
        EXPECT_EQ(parse_span(text), minutes(90)) << text;
    EXPECT_EQ(parse_span("1w"), hours(7 * 24));
    EXPECT_EQ(parse_span("0"), Span{});
}

TEST(TypedDuration, IsNoneIfItIsUnclear) {
    for (const char* text : {"1M", "1 month", "30", "1,5s", "0.0000001s", ".s", "1e3s"})
        EXPECT_EQ(parse_span(text), std::nullopt) << text;
}

TEST(StoredSpelling, IsThatOfEarlierReleases) {
    EXPECT_EQ(in_stored_spelling("2 weeks"), "14d");
    EXPECT_EQ(in_stored_spelling("24h"), "24h");
    EXPECT_EQ(in_stored_spelling("0 3 * * *"), "0 3 * * *");
    EXPECT_EQ(backup::stored_retention(" Last = 3, within=1.5w,"), "last=3,within=252h");
    EXPECT_EQ(machine::parse_assignments({"quota=8G", "election_timeout=1.5s"}).value(),
              (machine::Assignments{{"quota", "7812500KiB"}, {"election_timeout", "1500ms"}}));
}

TEST(TypedTime, HasItsZoneInAnyCommonForm) {
    for (const char* text :
         {"2027-01-05T10:00Z", "2027-01-05 10:00:00 UTC", "2027-01-05T11:00:00+0100",
          "2027-01-05 09:00 -01", "20270105T100000Z", "Tue 2027-01-05 10:00:00 UTC",
          "2027-01-05 11:00:00.000 +0100 CET", "2027-01-05 4:30-05:30"})
        EXPECT_EQ(utc_text(parse_time(text).value_or(Instant{})), "2027-01-05T10:00:00Z") << text;
}

TEST(TypedTime, IsRefusedWithoutAZone) {
    EXPECT_THAT(parse_time("2027-01-05 10:00").error().what, HasSubstr("has no time zone"));
    for (const char* text : {"2027-01-05 10:00 CST", "01/05/2027", "2027-02-30T10:00Z"})
        EXPECT_FALSE(parse_time(text)) << text;
}

TEST(TypedTime, ADateIsReadWithANote) {
    std::string note;
    const auto at = parse_past_time("2027-01-05", {}, [&](const auto& line) { note = line; });
    EXPECT_EQ(utc_text(at.value()), "2027-01-05T00:00:00Z");
    EXPECT_THAT(note, HasSubstr("is read as 2027-01-05T00:00:00Z"));
}

TEST(TypedTime, ADurationCountsBack) {
    EXPECT_EQ(parse_past_time("2 days ago", Instant{} + hours(49), {}), Instant{} + hours(1));
}

TEST(TypedTime, IsPassedOnInRfc3339) {
    EXPECT_EQ(cli::as_absolute("2027-01-05 11:00:00.25 +0100"), "2027-01-05T10:00:00.250Z");
}

// The pipe stays open, so that no two cases have the same path.
std::string pipe_with(std::string_view bytes) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::pipe(ends.data()), 0);
    EXPECT_EQ(::write(ends[1], bytes.data(), bytes.size()), std::ssize(bytes));
    return "/dev/fd/" + std::to_string(ends[0]);
}

TEST(SecretFile, MayComeFromWindows) {
    EXPECT_EQ(read_password(pipe_with("\xEF\xBB\xBFs3cret \r\n")), "s3cret ");
}

TEST(SecretFile, APipeServesEachCall) {
    const std::string pipe = pipe_with("first\nsecond\n");
    EXPECT_EQ(read_password(pipe), "first");
    EXPECT_EQ(read_password(pipe), "first");
}

TEST(SecretFile, Utf16IsRefusedByName) {
    EXPECT_THAT(read_password(pipe_with({"\xFF\xFEs\0\n\0", 6})).error().what, HasSubstr("UTF-16"));
}

EtcdOptions options_in_file(const std::string& text) {
    return agent::options_of_etcd_file(agent::load_yaml(text, "").value());
}

TEST(EtcdFile, HasTheBooleansOfYaml11) {
    for (const std::string word : {"Off", "OFF", "No", "n", "False", "~", "Yes", "ON", "y"})
        EXPECT_EQ(agent::is_on(options_in_file("a: " + word), "a"),
                  word == "Yes" || word == "ON" || word == "y")
            << word;
}

TEST(EtcdFile, HasTheNumbersOfGo) {
    EXPECT_EQ(
        options_in_file("{a: 1_000, b: 0x10, c: 8e9, d: 010, e: '010'}"),
        (EtcdOptions{{"a", "1000"}, {"b", "16"}, {"c", "8000000000"}, {"d", "8"}, {"e", "010"}}));
    EXPECT_EQ(agent::named_quota({"--quota-backend-bytes=0x1_0000_0000"}), 1LL << 32);
}

TEST(EtcdFile, HasKeysInAnyCaseAndMerges) {
    EXPECT_EQ(options_in_file("client-transport-security: &tls {Cert-File: a}\n"
                              "peer-transport-security: {<<: *tls, key-file: b}\n"
                              "trusted-ca-file: ignored by etcd"),
              (EtcdOptions{{"cert-file", "a"}, {"peer-cert-file", "a"}, {"peer-key-file", "b"}}));
}

TEST(EtcdFile, GetsEachFlagInTheTypeOfItsField) {
    const std::string text =
        agent::changed_etcd_file(agent::load_yaml("Name: old\ndiscovery-srv: x", "").value(),
                                 {{"name", "010"},
                                  {"enable-pprof", "1"},
                                  {"grpc-keepalive-interval", "1.5s"},
                                  {"heartbeat-interval", "100"},
                                  {"auto-compaction-retention", "1h"},
                                  {"cipher-suites", "A,B"},
                                  {"socket-reuse-port", "true"}});
    EXPECT_EQ(text,
              "auto-compaction-retention: \"1h\"\ncipher-suites:\n  - \"A\"\n  - \"B\"\n"
              "enable-pprof: true\ngrpc-keepalive-interval: 1500000000\nheartbeat-interval: 100\n"
              "name: \"010\"\nsocket-options:\n  reuse-port: true\n");
}

TEST(AdoptedEtcd, LogsToStandardErrorInPlaceOfTheJournal) {
    const auto etcd =
        agent::OwnersEtcd::of({"u", {"etcd", "--log-outputs=systemd/journal"}, {}, "/"});
    EXPECT_THAT(etcd->launch({}, {})->arguments, testing::ElementsAre("--log-outputs=stderr"));
}

TEST(SystemdFile, VariablesKeepWhatIsQuoted) {
    EXPECT_EQ(agent::variables_in("A=\" a \"\r\nB='b' \"c\" d\"e\" \nexport C=1\n"),
              (Assignments{{"A", " a "}, {"B", "bcd\"e\""}}));
}

TEST(SystemdFile, OnlyAnUnescapedBackslashContinuesALine) {
    EXPECT_EQ(agent::assignments_in("\xEF\xBB\xBF#=\nA=a\\\\\n[X-Own]\nB=b\n[Service]\nC=c \\"),
              (Assignments{{"A", "a\\\\"}, {"C", "c"}}));
}

TEST(Yaml, AHugeKeyIsRefusedWithoutBeingRepeated) {
    EXPECT_EQ(agent::load_yaml("? " + std::string(2000, 'k') + "\n: 1", "").error().what,
              "has a key of more than 1024 bytes");
}

TEST(ShownName, HasNoControlsAndKeepsText) {
    EXPECT_EQ(cli::shown_name("\x1b[31mzo\xc3\xab\n"), "\\x1b[31mzo\xc3\xab\\x0a");
}

TEST(ShownName, NoStreamPassesAColour) {
    std::stringbuf printed;
    std::ostream stream(&printed);
    cli::print_only_text(stream);
    stream << "\x1b[31mred" << std::flush;
    EXPECT_EQ(printed.str(), "?[31mred");
}

}  // namespace
}  // namespace quorate
