#include "adapters/questions/answerer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <istream>
#include <ostream>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/process/log_file.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/questions/messages.hpp"
#include "adapters/questions/records.hpp"
#include "adapters/seed/staged_source.hpp"
#include "adapters/status/status.hpp"

namespace quorate::questions {
namespace {

constexpr const char* salvaged_file = "salvaged.db";

// The asker has a deadline of its own. With a short one here, a slow agent would look silent to it.
constexpr Span remote_askers_patience = seconds(10);

std::unexpected<Failure> not_asked_before(const char* question) {
    return refused(std::string("the question \"") + question + "\" must come first", "");
}

}  // namespace

Result<std::string> Answerer::call(const std::string& request, Span work) {
    if (const auto needed = work_of_agent(request))
        return pass_to_agent(files_.agent_socket, request, std::max(work, *needed));
    const auto question = question_in<VolumeQuestion>(parse_json(request, request_size_max));
    if (!question) return reply_with(question.error());
    std::string reply = std::visit(
        [this]<class Asked>(const Asked& asked) { return reply_of<Asked>(answer(asked)); },
        *question);
    if (reply.size() > reply_size_max) return reply_with(reply_is_too_large());
    return reply;
}

Result<EtcdLog::Answer> Answerer::answer(const EtcdLog& asked) const {
    if (!present(files_.etcd_log)) return EtcdLog::Answer();
    const auto lines = QUORATE_TRY(process::last_lines(files_.etcd_log, asked.lines));
    std::string text;
    for (const std::string& line : lines)
        text.append(line).push_back('\n');
    return EtcdLog::Answer(std::move(text));
}

Result<FindProbe::Answer> Answerer::answer(const FindProbe& asked) {
    return ::eaccess(asked.file().c_str(), R_OK) == 0;
}

// Reading the files does not disturb an agent, and reaches back further than its memory.
Result<Decisions::Answer> Answerer::answer(const Decisions& asked) const {
    ReplicaDecisions found;
    if (!files_.server_journal.empty() && !asked.event)
        for (Explained& change : server_decisions(files_.server_journal))
            if (change.is_main || asked.last) found.push_back({files_.replica, std::move(change)});
    // A server that has never let its agent start has only its own journal.
    if (!found.empty() && !present(files_.journal)) return found;
    const ReplicaDecisions own = QUORATE_TRY(read_decisions(files_.journal, files_.replica, asked));
    found.insert(found.begin(), own.begin(), own.end());
    if (!files_.migration.empty() && !asked.event)
        for (Explained& step : migration_decisions(migration::MigrationFiles(files_.migration)))
            found.push_back({files_.replica, std::move(step)});
    return found;
}

Result<Journal::Answer> Answerer::answer(const Journal& asked) {
    journal_ = QUORATE_TRY(open_source(files_.journal));
    JournalExtent extent{journal_->owner(), journal_->first(), journal_->last(), {}};
    const EventSeq needed = first_record_since(*journal_, asked.since);
    if (needed.value <= 1) return extent;
    extent.snapshot = QUORATE_TRY(
        with_cause(FailureCause::journal, journal_->snapshot(EventSeq{needed.value - 1})));
    if (extent.snapshot) extent.first = EventSeq{extent.snapshot->at.value + 1};
    return extent;
}

// The records before a damaged one are a piece of their own, so that the asker has them.
Result<JournalRecords::Answer> Answerer::answer(const JournalRecords& asked) const {
    if (!journal_) return not_asked_before(Journal::name);
    std::vector<Binary> records;
    std::size_t size = 0;
    const auto read = journal_->for_each(asked.from, [&](EventSeq seq, std::string_view bytes) {
        if (seq.value != asked.from.value + records.size()) return false;
        records.push_back({std::string(bytes)});
        size += bytes.size();
        return size < piece_size;
    });
    if (!read && records.empty()) return failure_of(FailureCause::journal, read.error());
    return records;
}

Result<SetAside::Answer> Answerer::answer(const SetAside&) const { return answer(PurgeSetAside{}); }

// Does not wait for the agent's own work on the volume. Each accepts what the other has changed.
Result<PurgeSetAside::Answer> Answerer::answer(const PurgeSetAside& asked) const {
    SetAsideData left;
    if (present(files_.volume.root))
        left.folders = QUORATE_TRY(
            agent::kept_after_purge(files_.volume, {asked.folders.begin(), asked.folders.end()}));
    if (files_.former_servers.empty()) return left;
    const auto names = QUORATE_TRY(names_in(files_.former_servers));
    for (const std::string& name : names)
        left.former_servers.push_back(files_.former_servers / name);
    return left;
}

Result<AcceptLoss::Answer> Answerer::answer(const AcceptLoss& asked) const {
    return QUORATE_TRY(disk::accept_loss(files_.volume, asked.folder, clock::wall())).string();
}

Result<agent::SurveyedVolume> Answerer::volume_for(const Survey& asked,
                                                   const Scratch& copies) const {
    const std::string program = QUORATE_TRY(files_.etcd());
    const process::EtcdBinary etcd = QUORATE_TRY(process::find_etcd(program));
    return agent::SurveyedVolume{files_.volume, asked.lineage, asked.epoch,
                                 etcd,          copies.path(), asked.only_folder};
}

Result<Survey::Answer> Answerer::answer(const Survey& asked) const {
    const Scratch copies(scratch_path(files_.workplace, "salvage"));
    return agent::survey_volume(QUORATE_TRY(volume_for(asked, copies)));
}

Result<Salvaged::Answer> Answerer::answer(const Salvaged& asked) {
    salvaged_.emplace(scratch_path(files_.workplace, "salvage"));
    const std::filesystem::path file = *salvaged_ / salvaged_file;
    const agent::SurveyedVolume volume = QUORATE_TRY(volume_for(asked.survey, *salvaged_));
    QUORATE_TRY(agent::write_source(volume, asked.source, asked.digest, file));
    std::error_code error;
    const Bytes size{std::filesystem::file_size(file, error)};
    if (error) return failed("measure", error.value(), file);
    return size;
}

Result<SalvagedBytes::Answer> Answerer::answer(const SalvagedBytes& asked) const {
    if (!salvaged_) return not_asked_before(Salvaged::name);
    const std::filesystem::path path = *salvaged_ / salvaged_file;
    const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return failed("open", errno, path);
    Binary piece{std::string(piece_size, '\0')};
    const ssize_t size =
        ::pread(file.get(), piece.bytes.data(), piece_size, static_cast<off_t>(asked.offset.value));
    if (size < 0) return failed("read", errno, path);
    piece.bytes.resize(static_cast<std::size_t>(size));
    return piece;
}

Result<Certificates::Answer> Answerer::answer(const Certificates&) const {
    const std::vector<pki::Listed> listed = QUORATE_TRY(pki::list(files_.pki));
    const auto ca = pki::read_ca(files_.pki).value_or(std::nullopt);
    CertificateFolder found{files_.pki, ca ? stage_of(*ca) : pki::Stage::settled, {}};
    for (const pki::Listed& one : listed)
        found.certificates.push_back({one.file, one.purpose, one.subject, one.fingerprint,
                                      one.signed_by, utc_text(one.end)});
    return found;
}

Result<RenewedClients::Answer> Answerer::answer(const RenewedClients&) const {
    return pki::files_of_clients(files_.pki);
}

Result<Replay::Answer> Answerer::answer(const Replay&) const {
    const DiskReport log = QUORATE_TRY(
        disk::examine_log(files_.volume.root / "etcd", disk::running_wal_of(files_.volume)));
    return ReplayedLog{log.snapshot_index, log.v2_request};
}

Result<UsersVersion::Answer> Answerer::answer(const UsersVersion&) const {
    return QUORATE_TRY(agent::users_on(files_.volume)).version();
}

Result<RenewCertificates::Answer> Answerer::answer(const RenewCertificates&) const {
    if (files_.fetch_ca) QUORATE_TRY(files_.fetch_ca());
    std::vector<std::string> renewed = QUORATE_TRY(pki::renew(files_.pki));
    QUORATE_TRY(pki::renew_clients(files_.pki, pki::Reissue::now));
    const auto clients = QUORATE_TRY(pki::named_clients(files_.pki));
    for (const pki::NamedClient& client : clients)
        renewed.push_back("client " + client.name);
    return renewed;
}

Result<void> answer_all(Answerer& answerer, std::istream& requests, std::ostream& replies) {
    std::string request(request_size_max + 1, '\0');
    while (requests.getline(request.data(), static_cast<std::streamsize>(request.size()))) {
        replies << QUORATE_TRY(answerer.call(request.c_str(), remote_askers_patience)) << std::endl;
        if (!replies) return unavailable("cannot write the reply", "");
    }
    if (requests.eof()) return {};
    return failure_of(FailureCause::too_large, "the question is too large");
}

}  // namespace quorate::questions
