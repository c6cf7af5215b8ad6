// Every question gets the same answer on all three lines. tests/e2e/servers has the real door with
// its certificates, and tests/kube the real kubectl.
#include <gmock/gmock.h>

#include <fstream>
#include <thread>

#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/journal/journal.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/questions/answerer.hpp"
#include "adapters/questions/door_line.hpp"
#include "adapters/questions/downloads.hpp"
#include "adapters/questions/program_line.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/server/setup/setup.hpp"
#include "core/base/names.hpp"
#include "core/model/decision.hpp"
#include "core/model/observation.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/event.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::questions {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

template <class T>
T must(Result<T> result) {
    if (!result) throw std::runtime_error(result.error().where + ": " + result.error().what);
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

template <class T>
Failure failure_in(const Result<T>& result) {
    if (result) throw std::runtime_error("it has not failed");
    return result.error();
}

// An HTTP server that passes POSTs on as a door does.
class PlainDoor {
  public:
    PlainDoor(std::vector<std::string> command, fs::path agent_socket, fs::path socket)
        : lines_(std::move(command), std::move(agent_socket)), socket_(std::move(socket)) {
        const auto answer = [this](const http::Call& call) {
            return http::Page{200, lines_.respond(std::string(call.body))};
        };
        server_ = must(http::Server::start(loop_, "unix:" + socket_.string(),
                                           {answer, "POST", 2 * request_size_max, minutes(3)}));
        thread_ = std::thread([this] { loop_.run(); });
    }
    ~PlainDoor() {
        loop_.stop();
        thread_.join();
    }

    Result<std::string> post(std::string body, Span deadline) const {
        http::Request request{"http://localhost/", {"Expect:"}, std::move(body)};
        request.method = "POST";
        request.socket = socket_;
        request.body_max = reply_size_max;
        return QUORATE_TRY(http::fetch(request, deadline)).body;
    }

  private:
    OpenLines lines_;
    const fs::path socket_;
    Loop loop_;
    std::unique_ptr<http::Server> server_;
    std::thread thread_;
};

// The volume of replica 1 in the directory of a cluster.
struct Volume : testing::Test {
    static constexpr Ordinal replica{1};

    Volume() { must(make_directory(layout.log(replica))); }

    std::vector<std::string> command() const {
        return {test::quorate_binary(), "answer", "--dir", layout.root(), "--replica", "1"};
    }

    // Record N is from second N. The state after the second one is kept as a snapshot.
    std::vector<std::string> write_journal(std::uint64_t count, std::size_t size_of_each = 1) {
        const auto opened =
            must(journal::open({.path = layout.journal(replica), .owner = "quorate-1"}, {}));
        std::vector<std::string> records;
        for (EventSeq seq{1}; seq.value <= count; ++seq.value) {
            const Event event{seq, at_second(seq.value), EtcdExited{}};
            Decision decision;
            decision.hits.emplace_back().detail = std::to_string(seq.value);
            decision.hits.back().detail.resize(size_of_each, '.');
            records.push_back(
                wire::encode_entry({wire::encode(event), wire::encode(decision), {}}));
            must(opened.journal->append(std::vector<journal::Record>{{seq, records.back()}}));
            if (seq.value == 2) must(opened.journal->put_snapshot(seq, state));
        }
        return records;
    }
    static Instant at_second(std::uint64_t second) {
        return Instant{} + seconds(static_cast<std::int64_t>(second));
    }

    fs::path set_aside(const std::string& name) const {
        const fs::path folder = layout.replica(replica) / "set-aside" / name;
        must(make_directory(folder / "member"));
        return folder;
    }

    // The files of a real etcd that was killed, with more than one piece of data.
    Revision write_data() const {
        etcd::test::Cluster cluster({});
        etcd::test::Member& member = cluster.at(0);
        Revision last;
        for (const char* key : {"a", "b", "c"})
            last = etcd::test::must(
                member.client().put(key, std::string(piece_size / 2, '\xff'), seconds(60)));
        member.kill();
        fs::copy(cluster.dir() / member.name(), layout.replica(replica) / "etcd",
                 fs::copy_options::recursive);
        machine::Setup setup;
        setup.etcd = must(process::find_etcd(test::variable("QUORATE_ETCD"))).path;
        must(make_directory(layout.cluster()));
        must(replace_file(layout.setup(), setup_text(setup)));
        return last;
    }

    std::unique_ptr<AgentSocket> start_agent(AgentAnswers answers) const {
        return must(AgentSocket::start(layout.socket(replica), std::move(answers)));
    }

    const std::string state{"no \xff text\0\n", 11};
    test::TempDir dir;
    const machine::Layout layout{dir / "cluster"};
};

enum class Way { in_process, door, program };

struct Questions : Volume, testing::WithParamInterface<Way> {
    std::unique_ptr<Line> open_line() {
        if (GetParam() == Way::program) return must(ProgramLine::start({command()}));
        if (GetParam() == Way::in_process)
            return std::make_unique<Answerer>(ReplicaFiles{
                .replica = replica,
                .volume = {layout.replica(replica)},
                .journal = layout.journal(replica),
                .etcd_log = layout.etcd_log(replica),
                .pki = layout.pki(),
                .agent_socket = layout.socket(replica),
                .workplace = layout.root(),
                .etcd = [] { return Result<std::string>(test::variable("QUORATE_ETCD")); }});
        if (!door) door.emplace(command(), layout.socket(replica), dir / "door");
        return std::make_unique<DoorLine>(std::bind_front(&PlainDoor::post, &*door));
    }
    template <class Asked>
    auto ask_once(const Asked& question) {
        return ask(*open_line(), question);
    }
    static std::vector<std::string> records_of(const journal::Source& source) {
        std::vector<std::string> records;
        must(source.for_each({}, [&](EventSeq, std::string_view bytes) {
            records.emplace_back(bytes);
            return true;
        }));
        return records;
    }

    std::optional<PlainDoor> door;
};

INSTANTIATE_TEST_SUITE_P(, Questions, testing::Values(Way::in_process, Way::door, Way::program),
                         [](const auto& way) {
                             return std::string(name_of_enumerator(way.param));
                         });

TEST_P(Questions, EtcdLogIsItsLastLines) {
    std::ofstream(layout.etcd_log(replica)) << "one\ntwo \"2\"\nthree \xc2\x9b\n";
    EXPECT_EQ(must(ask_once(EtcdLog{2})), "two \"2\"\nthree \xc2\x9b\n");
}

TEST_P(Questions, AMissingEtcdLogIsNotAnEmptyOne) {
    EXPECT_EQ(must(ask_once(EtcdLog{2})), std::nullopt);
}

TEST_P(Questions, AnAnswerThatIsTooLargeIsAFailureWithThatCause) {
    std::ofstream log(layout.etcd_log(replica));
    // JSON takes six bytes for a control character.
    for (std::size_t size = 0; size < reply_size_max; size += 6'000)
        log << std::string(1'000, '\x01') << std::endl;
    EXPECT_EQ(failure_in(ask_once(EtcdLog{100'000})).cause, FailureCause::too_large);
}

TEST_P(Questions, AQuestionThatIsTooLargeIsAFailureWithThatCause) {
    const PurgeSetAside question{{std::string(request_size_max, 'x')}};
    EXPECT_EQ(failure_in(ask_once(question)).cause, FailureCause::too_large);
}

TEST_P(Questions, AnUnknownQuestionIsAFailureWithThatCause) {
    struct OfALaterRelease final : Line {
        Result<std::string> call(const std::string&, Span work) override {
            return line->call(R"({"question":"weather","arguments":{}})", work);
        }
        std::unique_ptr<Line> line;
    } later;
    later.line = open_line();
    const Failure failure = failure_in(ask(later, EtcdLog{}));
    EXPECT_EQ(failure.cause, FailureCause::unsupported);
    EXPECT_THAT(failure.what, HasSubstr("\"weather\""));
}

TEST_P(Questions, AFailureKeepsItsKindItsCauseAndItsPlace) {
    const Failure failure = failure_in(ask_once(Decisions{}));
    EXPECT_EQ(failure.kind, FailureKind::refused);
    EXPECT_EQ(failure.cause, FailureCause::journal);
    EXPECT_EQ(failure.what, "there is no journal");
    EXPECT_EQ(failure.where, layout.journal(replica));
}

TEST_P(Questions, DecisionsAreTheLastOnes) {
    write_journal(5);
    const ReplicaDecisions found = must(ask_once(Decisions{.last = 2}));
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0].decision.seq, EventSeq{4});
    EXPECT_EQ(found[1].replica, replica);
    EXPECT_EQ(found[1].decision.at, at_second(5));
    EXPECT_THAT(found[1].decision.reason, HasSubstr("5"));
}

TEST_P(Questions, AnEventThatIsNotInTheJournalIsBadInput) {
    write_journal(5);
    EXPECT_EQ(failure_in(ask_once(Decisions{.event = 6})).cause, FailureCause::input);
}

TEST_P(Questions, AJournalOfSeveralPiecesArrivesWhole) {
    const std::vector<std::string> written = write_journal(9, piece_size / 4);
    const auto line = open_line();
    const auto source = must(open_journal(*line, {}));
    EXPECT_EQ(source->owner(), "quorate-1");
    EXPECT_TRUE(records_of(*source) == written);
    EXPECT_EQ(must(ask(*line, JournalRecords{EventSeq{1}})).size(), 4U);
}

TEST_P(Questions, AJournalSinceSomeTimeBeginsAtTheSnapshotBefore) {
    const std::vector<std::string> written = write_journal(5);
    const auto line = open_line();
    const auto source = must(open_journal(*line, {at_second(4)}));
    EXPECT_EQ(must(source->latest()).value().bytes, state);
    EXPECT_THAT(records_of(*source), ElementsAre(written[2], written[3], written[4]));
}

TEST_P(Questions, SetAsideDataIsListedAndOnlyTheNamedIsPurged) {
    const fs::path older = set_aside("20261121T074657Z-damaged");
    const fs::path newer = set_aside("20261122T074657Z-rolled-back");
    const auto listed = must(ask_once(SetAside{})).folders;
    ASSERT_EQ(listed.size(), 2U);
    EXPECT_EQ(listed[0].why, "rolled-back");
    EXPECT_EQ(must(ask_once(PurgeSetAside{{listed[1].folder}})).folders.size(), 1U);
    EXPECT_FALSE(fs::exists(older));
    EXPECT_TRUE(fs::exists(newer));
}

TEST_P(Questions, NothingButSetAsideDataIsPurged) {
    EXPECT_FALSE(ask_once(PurgeSetAside{{layout.log(replica)}}));
    EXPECT_TRUE(fs::exists(layout.log(replica)));
}

TEST_P(Questions, ASourceOfTheSurveyArrivesAsASnapshotAndLeavesNoCopy) {
    const Revision last = write_data();
    const Survey survey{Lineage{"of-the-test"}, Epoch{1}};
    const auto sources = must(ask_once(survey)).sources;
    ASSERT_FALSE(sources.empty());
    const agent::FoundSource& best = sources.back();
    EXPECT_EQ(best.source.revision, last);
    EXPECT_EQ(best.keys, 3U);
    EXPECT_NE(best.origin.member_id, MemberId{});
    must(download(*open_line(), {survey, best.source.name, best.digest}, dir / "salvaged.db"));
    EXPECT_EQ(must(revisions::read_content(dir / "salvaged.db")).revision, last);
    EXPECT_THAT(must(names_in(layout.root())), ElementsAre("cluster", "replica-1"));
}

TEST_P(Questions, RenewedCertificatesAreListedWithNewFingerprints) {
    must(pki::ensure_pki(layout.pki(), {"localhost"}));
    const auto fingerprint = [&] {
        const auto rows = must(ask_once(Certificates{})).certificates;
        const auto client = std::ranges::find(rows, "client.crt", &CertificateRow::file);
        return client == rows.end() ? "" : client->fingerprint;
    };
    const std::string before = fingerprint();
    EXPECT_THAT(must(ask_once(RenewCertificates{})), testing::Contains(HasSubstr("client")));
    EXPECT_NE(fingerprint(), before);
}

TEST_P(Questions, StatusIsThatOfTheAgent) {
    agent::AgentStatus own;
    own.self.ordinal = replica;
    own.self.agent.emplace().etcd_pid = 4711;
    const auto running = start_agent({.status = [&](const Status&) { return own; }});
    EXPECT_EQ(must(ask_once(Status{})).value().self.agent->etcd_pid, 4711);
}

TEST_P(Questions, AnAgentThatKnowsNothingYetHasNoStatus) {
    const auto running = start_agent({.status = [](const Status&) { return Status::Answer(); }});
    EXPECT_FALSE(must(ask_once(Status{})));
}

TEST_P(Questions, AnAgentThatDoesNotRunIsUnavailable) {
    EXPECT_EQ(failure_in(ask_once(Cancel{OperationId{1}})).kind, FailureKind::unavailable);
}

Operation rolling_restart() {
    Operation operation;
    operation.id = OperationId{0xfedc'ba98'7654'3210};
    operation.title = "restart";
    operation.what = Rollout{};
    return operation;
}

TEST_P(Questions, ARequestArrivesAsItWasMade) {
    const auto running = start_agent({.request = [](const Operation& got) {
        return Result<std::string>(got == rolling_restart() ? "" : "it has changed");
    }});
    EXPECT_EQ(must(ask_once(Request{rolling_restart()})), "");
}

TEST_P(Questions, ARequestWithAnUnknownPartIsRefusedAsAWhole) {
    struct OfALaterRelease final : Line {
        Result<std::string> call(const std::string& request, Span work) override {
            std::string later = request;
            return line->call(later.insert(later.find("\"title\""), "\"gently\":true,"), work);
        }
        std::unique_ptr<Line> line;
    } later;
    later.line = open_line();
    const auto running = start_agent({});
    EXPECT_THAT(must(ask(later, Request{rolling_restart()})), HasSubstr("does not understand"));
}

TEST_P(Questions, ACancellationThatMayTakeEffectIsUnknown) {
    const auto running = start_agent({.cancel = [](OperationId id) -> Result<std::string> {
        if (id != rolling_restart().id) return "no such operation";
        return unknown("the record does not have the request yet", "");
    }});
    EXPECT_EQ(must(ask_once(Cancel{OperationId{1}})), "no such operation");
    EXPECT_EQ(failure_in(ask_once(Cancel{rolling_restart().id})).kind, FailureKind::unknown);
}

TEST_P(Questions, OnlyTheOfferedPlanIsApproved) {
    agent::RecoveryOffer offer;
    offer.plan.token = "good";
    const auto approve = [](const std::string& token) -> Result<void> {
        if (token == "good") return {};
        return failure_of(FailureCause::too_early, "not yet");
    };
    const auto running =
        start_agent({.recovery_plan = [&](const auto&) { return offer; }, .approve = approve});
    EXPECT_TRUE(ask_once(Approve{must(ask_once(RecoveryPlan{})).plan.token}));
    const Failure failure = failure_in(ask_once(Approve{"bad"}));
    EXPECT_EQ(failure.kind, FailureKind::refused);
    EXPECT_EQ(failure.cause, FailureCause::too_early);
    EXPECT_EQ(failure.what, "not yet");
}

TEST_P(Questions, DecisionsAfterAnEventAreTheLaterOnes) {
    const std::vector<Explained> recent{
        {EventSeq{7}, at_second(7), "seen", {}, "waits", {}},
        {EventSeq{9}, at_second(9), "seen", {"R01"}, "starts", {"#1 start etcd"}}};
    const auto running = start_agent({.decisions = [&] { return recent; }});
    EXPECT_THAT(must(ask_once(DecisionsAfter{EventSeq{7}})), ElementsAre(recent[1]));
}

TEST_F(Volume, ADoorAsksTheAgentInOnePostAndStartsNoProgram) {
    const auto running = start_agent({.status = [](const Status&) { return Status::Answer(); }});
    OpenLines lines({"/nowhere/quorate"}, layout.socket(replica));
    int posts = 0;
    {
        DoorLine line([&](const std::string& body, Span deadline) {
            ++posts;
            EXPECT_EQ(deadline, Status::work);
            return lines.respond(body);
        });
        EXPECT_TRUE(ask(line, Status{}));
    }
    EXPECT_EQ(posts, 1);
}

TEST_F(Volume, ADoorAnswersARepeatedPostWithoutAskingAgain) {
    std::ofstream(layout.etcd_log(replica)) << "first\n";
    OpenLines lines(command(), layout.socket(replica));
    DoorLine line([&](const std::string& body, Span) -> Result<std::string> {
        if (lines.respond(body).empty()) return std::string();
        std::ofstream(layout.etcd_log(replica)) << "second\n";
        return lines.respond(body);
    });
    EXPECT_EQ(must(ask(line, EtcdLog{1})), "first\n");
    EXPECT_EQ(must(ask(line, EtcdLog{1})), "second\n");
}

TEST_F(Volume, ADoorEndsTheProgramOfAnAskerThatHasGone) {
    OpenLines lines(command(), layout.socket(replica));
    DoorLine line([&](const std::string& body, Span) { return lines.respond(body); });
    must(ask(line, SetAside{}));
    ASSERT_EQ(test::processes_about(layout.root()).size(), 1U);
    lines.close_silent(Span{});
    EXPECT_THAT(test::processes_about(layout.root()), IsEmpty());
    EXPECT_EQ(failure_in(ask(line, SetAside{})).kind, FailureKind::unknown);
}

TEST(ProgramLine, SaysWhyItsProgramHasEnded) {
    const auto line = must(ProgramLine::start({{"sh", "-c", "echo no such pod >&2"}}));
    EXPECT_THAT(failure_in(ask(*line, SetAside{})).what, HasSubstr("no such pod"));
}

TEST(ProgramLine, GivesUpOnASilentProgram) {
    const auto line = must(ProgramLine::start({{"sleep", "infinity"}, milliseconds(10)}));
    EXPECT_EQ(failure_in(ask(*line, SetAside{})).cause, FailureCause::unreachable);
}

TEST(ProgramLine, StopsReadingAReplyWithoutAnEnd) {
    const auto line = must(ProgramLine::start({{"cat", "/dev/zero"}}));
    EXPECT_EQ(failure_in(ask(*line, SetAside{})).cause, FailureCause::too_large);
}

TEST(ProgramLine, TakesNoOtherTextForAnEmptyAnswer) {
    for (const char* reply : {"hello", "{}", R"({"answer":null})", R"({"answer":[]})"}) {
        const auto line = must(ProgramLine::start({{"echo", reply}}));
        EXPECT_EQ(failure_in(ask(*line, SetAside{})).what, "its reply cannot be read") << reply;
    }
}

}  // namespace
}  // namespace quorate::questions
