// Answers questions (questions.hpp) from the files of a replica on this machine, or passes them on
// to its agent. It is the line of a command that runs beside the replica, and `quorate answer` puts
// it at the end of the others.
#pragma once

#include <filesystem>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>

#include "adapters/base/scratch.hpp"
#include "adapters/questions/line.hpp"
#include "adapters/questions/questions.hpp"

namespace quorate::questions {

struct ReplicaFiles {
    Ordinal replica;
    disk::Volume volume;
    std::filesystem::path journal;
    std::filesystem::path etcd_log;
    std::filesystem::path pki;
    std::filesystem::path agent_socket;
    std::filesystem::path workplace;            // has room for copies of a database
    std::filesystem::path migration = {};       // of migration::MigrationFiles; empty: it has none
    std::filesystem::path former_servers = {};  // empty: it is not a server
    // The etcd that the replica runs. Most questions are answered also if that cannot be read.
    std::function<Result<std::string>()> etcd = {};
    // Puts the newest CA into `pki`. Not set: it is there.
    std::function<Result<void>()> fetch_ca = {};
    std::filesystem::path server_journal = {};  // empty: it is not a server
};

class Answerer final : public Line {
  public:
    explicit Answerer(ReplicaFiles files) : files_(std::move(files)) {}

    // Never fails: a failure is in the reply. The agent gets `work`, or more if its question needs
    // it.
    Result<std::string> call(const std::string& request, Span work) override;

  private:
    Result<EtcdLog::Answer> answer(const EtcdLog& asked) const;
    static Result<FindProbe::Answer> answer(const FindProbe& asked);
    Result<Decisions::Answer> answer(const Decisions& asked) const;
    Result<Journal::Answer> answer(const Journal& asked);
    Result<JournalRecords::Answer> answer(const JournalRecords& asked) const;
    Result<SetAside::Answer> answer(const SetAside& asked) const;
    Result<PurgeSetAside::Answer> answer(const PurgeSetAside& asked) const;
    Result<AcceptLoss::Answer> answer(const AcceptLoss& asked) const;
    Result<Survey::Answer> answer(const Survey& asked) const;
    Result<Salvaged::Answer> answer(const Salvaged& asked);
    Result<SalvagedBytes::Answer> answer(const SalvagedBytes& asked) const;
    Result<Certificates::Answer> answer(const Certificates& asked) const;
    Result<RenewCertificates::Answer> answer(const RenewCertificates& asked) const;
    Result<RenewedClients::Answer> answer(const RenewedClients& asked) const;
    Result<Replay::Answer> answer(const Replay& asked) const;
    Result<UsersVersion::Answer> answer(const UsersVersion& asked) const;

    Result<agent::SurveyedVolume> volume_for(const Survey& asked, const Scratch& copies) const;

    const ReplicaFiles files_;
    std::unique_ptr<journal::Source> journal_;  // of the last Journal
    std::optional<Scratch> salvaged_;           // the folder of the last Salvaged
};

// Replies to each line of `requests` until they end. Fails if a request is too large, or if a
// reply cannot be written.
Result<void> answer_all(Answerer& answerer, std::istream& requests, std::ostream& replies);

}  // namespace quorate::questions
