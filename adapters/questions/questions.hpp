// What a command can ask a replica. A question is a struct with an answer type. Those of
// VolumeQuestion are answered from the replica's files (answerer.hpp), also while no agent runs
// there; those of AgentQuestion by its agent (agent_socket.hpp).
//
//     const auto text = QUORATE_TRY(ask(line, EtcdLog{50}));
//
// `name` identifies a question on a line (line.hpp), so it never changes. `work` is how long its
// answer may take to make, beyond the time that a line gives every question.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/journal/source.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/client_files.hpp"
#include "adapters/seed/volume_survey.hpp"
#include "adapters/status/agent_status.hpp"
#include "adapters/status/explained.hpp"
#include "adapters/status/recovery_offer.hpp"

namespace quorate::questions {

// Bytes that need not be text.
struct Binary {
    std::string bytes;
};

// The last lines that etcd wrote, also in earlier runs. nullopt: it has never run on this volume.
struct EtcdLog {
    static constexpr const char* name = "etcd-log";
    static constexpr Span work{};
    using Answer = std::optional<std::string>;

    std::uint32_t lines = 0;
};

struct ReplicaDecision {
    Ordinal replica;
    Explained decision;
};
using ReplicaDecisions = std::vector<ReplicaDecision>;

// The last main decisions of the agent, oldest first, and then those of its server and the steps of
// a migration.
struct Decisions {
    static constexpr const char* name = "decisions";
    static constexpr Span work{};
    using Answer = ReplicaDecisions;

    std::optional<std::uint64_t> event = {};  // only this one
    // This many of all kinds. By default the many small steps of a repair are left out, since they
    // would push its cause out of sight.
    std::optional<std::uint32_t> last = {};

    std::uint32_t count() const { return last.value_or(40); }
};

struct JournalExtent {
    std::string owner;
    EventSeq first;
    EventSeq last;
    std::optional<journal::Snapshot> snapshot;  // the state before `first`
};

// Opens the journal as it is now, for JournalRecords on the same line. It begins at its last
// snapshot before `since`. downloads.hpp asks both.
struct Journal {
    static constexpr const char* name = "journal";
    static constexpr Span work{};
    using Answer = JournalExtent;

    Instant since = {};
};

// The records from this one on that fit into a piece.
struct JournalRecords {
    static constexpr const char* name = "journal-records";
    static constexpr Span work{};
    using Answer = std::vector<Binary>;

    EventSeq from;
};

// Whether the replica's machine can read the file that the asker has written into this directory.
struct FindProbe {
    static constexpr const char* name = "find-probe";
    static constexpr Span work = seconds(10);  // the directory may be on a network
    using Answer = bool;

    std::string directory;
    std::uint64_t number = 0;

    std::string file() const { return directory + "/quorate-check-" + std::to_string(number); }
};

struct SetAsideData {
    std::vector<agent::KeptFolder> folders;  // newest first
    // Folders with the data and the keys of a removed server. Only a person deletes them.
    std::vector<std::string> former_servers;
};

struct SetAside {
    static constexpr const char* name = "set-aside";
    static constexpr Span work{};
    using Answer = SetAsideData;
};

// Deletes these folders of SetAside, as disk::purge() does. The answer is what is left.
struct PurgeSetAside {
    static constexpr const char* name = "purge-set-aside";
    static constexpr Span work = minutes(5);  // large files take their time to be deleted
    using Answer = SetAsideData;

    std::vector<std::string> folders;
};

// Accepts the loss of the writes in a folder of SetAside (disk::accept_loss()). The answer is the
// folder's new path.
struct AcceptLoss {
    static constexpr const char* name = "accept-loss";
    static constexpr Span work{};
    using Answer = std::string;

    std::string folder;
};

// revisions::Users::version() of the replica's database, also while its etcd does not run.
struct UsersVersion {
    static constexpr const char* name = "users-version";
    static constexpr Span work{};
    using Answer = std::uint64_t;
};

// What can be salvaged of this cluster and epoch (adapters/seed/volume_survey.hpp).
struct Survey {
    static constexpr const char* name = "survey";
    static constexpr Span work = minutes(60);  // copies each database several times
    using Answer = agent::VolumeSurvey;

    Lineage lineage;
    Epoch epoch;
    std::string only_folder = {};
};

// Makes a plain snapshot of one source of a Survey, for SalvagedBytes on the same line, and answers
// with its size. The file is deleted when the line is closed. downloads.hpp asks both.
struct Salvaged {
    static constexpr const char* name = "salvaged";
    static constexpr Span work = Survey::work;
    using Answer = Bytes;

    Survey survey;
    std::string source;
    std::string digest;
};

// The piece of that snapshot that begins here.
struct SalvagedBytes {
    static constexpr const char* name = "salvaged-bytes";
    static constexpr Span work{};
    using Answer = Binary;

    Bytes offset;
};

// As pki::Listed, in the form that is printed.
struct CertificateRow {
    std::string file, purpose, subject, fingerprint, signed_by, ends;
};

struct CertificateFolder {
    std::string directory;
    pki::Stage ca_stage = pki::Stage::settled;
    std::vector<CertificateRow> certificates;
};

struct Certificates {
    static constexpr const char* name = "certificates";
    static constexpr Span work{};
    using Answer = CertificateFolder;
};

// Reissues all with new keys, signed by the newest CA. The answer names each file and client.
struct RenewCertificates {
    static constexpr const char* name = "renew-certificates";
    static constexpr Span work{};
    using Answer = std::vector<std::string>;
};

// The named clients whose files the replica's machine has, and renews.
struct RenewedClients {
    static constexpr const char* name = "renewed-clients";
    static constexpr Span work{};
    using Answer = std::vector<pki::ClientFiles>;
};

struct ReplayedLog {
    LogIndex snapshot;    // a start replays the entries after it
    LogIndex v2_request;  // DiskReport::v2_request
};

// What a start of the replica's etcd would replay now.
struct Replay {
    static constexpr const char* name = "replay";
    static constexpr Span work = seconds(30);  // reads the whole log
    using Answer = ReplayedLog;
};

using VolumeQuestion =
    std::variant<EtcdLog, FindProbe, Decisions, Journal, JournalRecords, SetAside, PurgeSetAside,
                 AcceptLoss, Survey, Salvaged, SalvagedBytes, Certificates, RenewCertificates,
                 Replay, UsersVersion, RenewedClients>;

// For the questions below, `work` is all the time that the agent gets. A failure is `unavailable`
// if the agent has not got the question, and `unknown` if it may have: then it may take effect.

// nullopt: the agent knows nothing yet.
struct Status {
    static constexpr const char* name = "status";
    static constexpr Span work = seconds(2);
    using Answer = std::optional<agent::AgentStatus>;
    bool renews_evidence = false;  // runs the checks of the claims first, as for a person
};

struct MemberService {
    MemberId voter;  // the agent's member, while it serves as a voter; otherwise 0
    std::uint32_t voters = 0;
    std::string trouble = {};         // of a replica that is not ready; empty: none is known
    bool denies_agent = false;        // and serves its other clients
    std::string stop_waits_for = {};  // as agent::AgentReport has it
};

// What a server asks its agent every second. Unlike Status, it syncs nothing on etcd's disk.
struct Serving {
    static constexpr const char* name = "serving";
    static constexpr Span work = Status::work;
    using Answer = MemberService;
};

// How long an agent lets a caller wait for the record. By default the core drops a request that it
// could not write a little earlier, so that the caller gets a clear refusal.
inline constexpr Span request_patience = seconds(35);

// Hands an operation to the agent. The answer is its refusal; empty: the record has the operation.
struct Request {
    static constexpr const char* name = "request";
    static constexpr Span work = request_patience + seconds(3);
    using Answer = std::string;

    // An asker gives a value. The agent sees a failure where agent::request_in() returns one.
    Result<Operation> operation;
};

// It is answered like a Request.
struct Cancel {
    static constexpr const char* name = "cancel";
    static constexpr Span work = Request::work;
    using Answer = Request::Answer;

    OperationId id;
};

// The agent's plan for a rebuild. Refused: it has none.
struct RecoveryPlan {
    static constexpr const char* name = "recovery-plan";
    static constexpr Span work = Status::work;
    using Answer = agent::RecoveryOffer;

    bool is_take_over = false;  // the plan as it will be once the missing servers are given up
};

struct Approved {};

// Approves the RecoveryPlan that has this token.
struct Approve {
    static constexpr const char* name = "approve";
    static constexpr Span work = seconds(10);
    using Answer = Approved;

    std::string token;
};

// Gives the agent a person's approval of a repair, which some agent has reported as waiting.
struct AllowRepair {
    static constexpr const char* name = "allow-repair";
    static constexpr Span work = Approve::work;
    using Answer = Approved;

    RepairApproved approval;
};

// It is answered like a Request.
struct RequestMaintenance {
    static constexpr const char* name = "request-maintenance";
    static constexpr Span work = Request::work;
    using Answer = Request::Answer;

    MaintenanceRequested request;
};

// The agent's recent decisions after this event, oldest first. If there is none, it waits for one,
// but at most `wait_max`, so that an asker can end soon.
struct DecisionsAfter {
    static constexpr const char* name = "decisions-after";
    static constexpr Span wait_max = milliseconds(500);
    static constexpr Span work = wait_max + Status::work;
    using Answer = std::vector<Explained>;

    EventSeq event;
};

using AgentQuestion = std::variant<Status, Serving, Request, Cancel, RecoveryPlan, Approve,
                                   DecisionsAfter, AllowRepair, RequestMaintenance>;

}  // namespace quorate::questions
