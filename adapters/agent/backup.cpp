#include "adapters/agent/backup.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "adapters/backup/spool.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/client.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/status/prompt.hpp"
#include "core/rules/backup/queue.hpp"
#include "core/rules/backup/read_back.hpp"
#include "core/rules/backup/stored_backup.hpp"

namespace quorate::agent {
namespace {

constexpr Span secrets_period = minutes(1);  // as often as a kubelet updates a mounted Secret
constexpr Span secrets_period_in_trouble = seconds(5);
constexpr Span backup_pod_deadline = seconds(2);
// A program that exits again within this time has not recovered in between.
constexpr Span backup_crash_window = seconds(3);

std::string where_and_what(const Failure& failure) { return failure.where + ": " + failure.what; }

std::vector<std::string> follow_arguments(const BackupSpec& spec, const BackupSettings& settings) {
    std::vector<std::string> words{"backup", "follow", settings.store, "--report", spec.report};
    words.insert(words.end(), spec.program.arguments.begin(), spec.program.arguments.end());
    const auto add = [&words](const char* option, const std::string& value) {
        if (!value.empty()) words.insert(words.end(), {option, value});
    };
    add("--spool", spec.spool);
    if (!settings.continuous) words.emplace_back("--snapshots-only");
    add("--schedule", settings.schedule);
    add("--keep", settings.keep.empty() && settings.keep_by_default ? "default" : settings.keep);
    if (settings.encrypt_to.empty()) words.emplace_back("--plain-as-before");
    add("--drill", settings.drill);
    if (!settings.drill.empty()) add("--etcd", spec.etcd);
    for (const std::string& key : settings.encrypt_to)
        add("--encrypt-to", key);
    if (settings.with_identity) add("--cluster-identity", spec.identity);
    return words;
}

process::KeptProgram queue_sender(const BackupSpec& spec) {
    process::KeptProgram sender = spec.program;
    sender.name += "'s queue";
    sender.may_exit = true;
    if (!sender.log.empty()) sender.log.replace_filename(sender.log.stem().string() + "-queue.log");
    return sender;
}

Result<std::string> write_identity(const BackupSpec& spec, const BackupSettings& settings) {
    if (!spec.read_identity) return refused("is not known here", "the cluster's identity");
    const std::string text = QUORATE_TRY(spec.read_identity(settings));
    if (text.size() > small_file_max)
        return refused("is larger than 4 MiB; name fewer Secrets", "the cluster's identity");
    if (read_file(spec.identity).value_or(std::nullopt) != text)
        QUORATE_TRY(replace_file(spec.identity, text));
    return text;
}

// A key that the agent has inherited for another store must not mix with the backup's own.
std::vector<std::string> follow_environment(const BackupSpec& spec, const Variables& variables) {
    const bool has_own_key = variables.contains("QUORATE_STORE_SECRETS_DIR");
    std::vector<std::string> all = spec.program.environment;
    std::erase_if(all, [&](const std::string& assignment) {
        const std::string name = assignment.substr(0, assignment.find('='));
        return variables.contains(name) || (has_own_key && is_part_of_key(name));
    });
    for (const auto& [name, value] : variables)
        all.push_back(name + "=" + value);
    return all;
}

}  // namespace

// What a worker is to look at. It is a copy, because the worker must not touch the Backup.
struct Backup::Request {
    std::optional<BackupSettings> settings;
    bool is_responsible = false;
    bool is_stopped = false;  // the backup program; its report is then from an earlier run
    bool fetches_secrets = false;
    bool reads_signing_key = false;
    bool creates_signing_key = false;
    bool reads_identity = false;
};

struct Backup::Reading {
    Result<std::optional<std::string>> settings = std::optional<std::string>();
    std::optional<Result<void>> secrets = {};  // nullopt: they were not fetched this time
    Result<Variables> variables = Variables();
    Result<std::string> report = std::string();
    std::string signing_key = {};
    Bytes left_in_queue = {};
    std::optional<Result<std::string>> identity = {};  // nullopt: it was not read this time
};

Backup::Backup(Loop& loop, Tasks& tasks, BackupSpec spec, LogLine log_line)
    : loop_(loop),
      tasks_(tasks),
      spec_(std::move(spec)),
      log_line_(std::move(log_line)),
      program_(loop, spec_.program,
               {std::bind_front(log_line_, log::Level::warning),
                std::bind_front(log_line_, log::Level::info)}),
      sender_(loop, queue_sender(spec_),
              {.warn = std::bind_front(log_line_, log::Level::warning),
               .note = std::bind_front(log_line_, log::Level::info),
               .starts_again =
                   [](const ChildExit& exit) { return exit.status != 0 || exit.signal != 0; }}),
      question_timer_(loop) {}

void Backup::run(bool wanted) {
    wanted_ = wanted;
    follow_queue();
    if (wanted)
        refresh();
    else
        stop();
}

void Backup::leave(std::function<void()> then) {
    wanted_ = false;
    program_.leave(std::move(then));
}

void Backup::refresh() {
    // A volume that hangs must not take more than one of the workers.
    if (std::exchange(is_reading_, true)) return;
    const bool in_trouble = !has_secrets_ || awaits_signing_key() || failing_since_.has_value();
    const Span period = in_trouble ? secrets_period_in_trouble : secrets_period;
    const bool is_due = !fetched_at_ || clock::since_boot() >= *fetched_at_ + period;
    const Request request{
        settings_,
        is_responsible(),
        phase_ == ProgramPhase::stopped,
        is_due,
        is_due || signing_key_.empty(),
        is_responsible() && awaits_signing_key() && (is_due || secrets_trouble_.empty()),
        is_responsible() && settings_->with_identity &&
            (is_due || (awaits_identity() && identity_trouble_.empty()))};
    tasks_.run([this, request] {
        return std::function<void()>([this, request, reading = read(spec_, request)] {
            take(request, reading);
            update_access();
            left_in_queue_ = reading.left_in_queue;
            follow_queue();
            list_store();
        });
    });
}

Backup::Reading Backup::read(const BackupSpec& spec, const Request& request) {
    Reading reading{.settings = read_file(spec.settings)};
    if (!request.settings || !request.settings->enabled) return reading;
    const BackupSettings& settings = *request.settings;
    if (request.fetches_secrets)
        reading.secrets = spec.fetch_secrets ? spec.fetch_secrets(settings) : Result<void>();
    if (request.creates_signing_key)
        if (auto created = spec.create_signing_key(); !created) reading.secrets = created;
    if (request.reads_signing_key)
        reading.signing_key = pki::public_signing_key(spec.signing_key).value_or("");
    reading.variables = store_variables(settings, spec.credentials);
    if (!request.is_responsible) {
        reading.left_in_queue = Bytes{backup::Spool(spec.spool).unsent()};
        return reading;
    }
    if (request.reads_identity) reading.identity = write_identity(spec, settings);
    if (!settings.pod.empty() && !spec.is_backup_pod) {
        reading.report =
            http::get({settings.pod, backup_pod_port, backup_pod_page}, backup_pod_deadline);
        return reading;
    }
    std::error_code ignored;  // the program replaces the file when it starts
    if (request.is_stopped) std::filesystem::remove(spec.report, ignored);
    reading.report = read_file(spec.report).value_or(std::nullopt).value_or("");
    return reading;
}

Result<std::optional<BackupSettings>> Backup::settings_in(const Reading& reading) {
    if (!reading.settings) return std::unexpected(reading.settings.error());
    if (!*reading.settings) return std::nullopt;
    return parsed_settings_.of(**reading.settings, [&](const std::string& text) {
        return parse_backup_settings(text, spec_.settings);
    });
}

void Backup::take(const Request& request, const Reading& reading) {
    is_reading_ = false;
    // A file that is damaged or has vanished does not turn a backup off.
    const auto settings = settings_in(reading);
    settings_trouble_.clear();
    if (!settings)
        settings_trouble_ = where_and_what(settings.error());
    else if (!*settings && settings_ && settings_->enabled && !spec_.is_off_without_file)
        settings_trouble_ = spec_.settings.string() + ": is missing";
    else if (const auto read = settings->value_or(BackupSettings()); read != settings_) {
        if (settings_)
            log_line_(log::Level::info,
                      read.enabled ? "backup: new settings, to " + read.store : "backup: off");
        settings_ = read;
        has_secrets_ = false;
        store_variables_.reset();
        secrets_trouble_.clear();
        identity_trouble_.clear();
        fetched_at_.reset();
        stop();
        return refresh();
    }
    if (!reading.signing_key.empty() && reading.signing_key != signing_key_) {
        // The program reads its key once, and the other replicas trust only the present one.
        if (!signing_key_.empty()) {
            log_line_(
                log::Level::warning,
                "backup: has a new signing key; earlier backups are signed with " + signing_key_);
            stop();
        }
        signing_key_ = reading.signing_key;
    }
    if (reading.secrets) {
        fetched_at_ = clock::since_boot();
        has_secrets_ = has_secrets_ || reading.secrets->has_value();
        const std::string trouble =
            *reading.secrets ? "" : where_and_what(reading.secrets->error());
        if (std::exchange(secrets_trouble_, trouble) != trouble && !trouble.empty())
            log_line_(log::Level::warning, "backup: " + trouble);
    }
    if (reading.variables && request.settings == settings_ &&
        store_variables_ != *reading.variables) {
        store_variables_ = *reading.variables;
        access_.reset();
    }
    if (!is_responsible()) return;
    if (!request.is_responsible) return refresh();
    if (reading.identity) take_identity(*reading.identity);
    if (!responsible_since_) responsible_since_ = clock::since_boot();
    if ((!has_secrets_ || awaits_signing_key()) && !runs_elsewhere())
        return note_progress(with_trouble({}, secrets_trouble_));
    if (!identity_trouble_.empty() || awaits_identity())
        return note_progress(
            with_trouble(parsed_report_.of(reading.report.value_or(""), parse_backup_progress),
                         identity_trouble_));
    if (!reading.report)
        return note_progress(
            with_trouble(progress_, "the backup's pod does not answer",
                         "find out why the pod does not run, or what blocks its port " +
                             std::to_string(backup_pod_port)));
    if (runs_elsewhere())
        return note_progress(parsed_report_.of(*reading.report, parse_backup_progress));
    if (phase_ == ProgramPhase::started) {
        if (reading.variables && *reading.variables != variables_) return stop();
        return note_progress(parsed_report_.of(*reading.report, parse_backup_progress));
    }
    if (!reading.variables)
        return note_progress(with_trouble({}, where_and_what(reading.variables.error())));
    if (!request.is_stopped) return;
    variables_ = *reading.variables;
    start();
}

// The program reads it once, and takes a snapshot if the store's newest one holds another. While it
// cannot be read, a program that runs goes on with the last one, and no other starts: a namespace
// that is being deleted must not leave a newest snapshot without its Secrets.
void Backup::take_identity(const Result<std::string>& identity) {
    identity_trouble_ = identity ? "" : where_and_what(identity.error());
    if (!identity || *identity == identity_) return;
    if (!identity_.empty()) {
        log_line_(log::Level::info, "backup: the CA, a setting or a Secret has changed");
        stop();
    }
    identity_ = *identity;
}

void Backup::follow_readings(const ReplicaEvidence& evidence) {
    const auto read = std::ranges::find(evidence.results, Check::backup_read, &CheckResult::check);
    if (read == evidence.results.end()) return;
    if (read->truth == Truth::holds) has_restarted_for_damage_ = false;
    const bool has_no_backup = !evidence.backup || evidence.backup->state.snapshot.empty();
    if (!has_no_backup || phase_ != ProgramPhase::started || progress_.snapshot.empty() ||
        !progress_.trouble.empty())
        return;
    // In the first minutes of an agent, a reading of an empty store is unknown and does not fail.
    const bool is_gone =
        read->truth == Truth::unknown && evidence.backup &&
        misses_snapshot(evidence.backup->state, read->age,
                        {progress_.snapshot, clock::since_boot() - snapshot_since_});
    if ((read->truth != Truth::fails && !is_gone) || std::exchange(has_restarted_for_damage_, true))
        return;
    log_line_(log::Level::warning, "backup: checks the store again, because " + read->what);
    stop();
}

void Backup::follow_queue() {
    const bool sends = sends_left_queue({.has_queue = left_in_queue_ > Bytes{},
                                         .runs_backup = wanted_ || phase_ != ProgramPhase::stopped,
                                         .reaches_store = access_ && !access_->is_of_another_pod});
    const auto wanted = sends ? access_ : nullptr;
    // A sender with other credentials ends first, and the next call starts the new one.
    if (sender_access_ && sender_access_ != wanted) {
        sender_access_.reset();
        return sender_.stop([] {});
    }
    if (!wanted) return;
    sender_access_ = wanted;
    sender_.program().arguments = {"backup", "send", wanted->store, "--spool", spec_.spool};
    sender_.program().environment = wanted->environment;
    sender_.allow_start(true);
}

void Backup::start() {
    phase_ = ProgramPhase::started;
    exits_seen_ = program_.exits();
    exited_at_.reset();
    note_progress({});
    program_.program().arguments = follow_arguments(spec_, *settings_);
    program_.program().environment = follow_environment(spec_, variables_);
    program_.forget_failures();
    program_.allow_start(true);
}

void Backup::stop() {
    progress_ = {};
    identity_.clear();
    responsible_since_.reset();
    failing_since_.reset();
    if (phase_ != ProgramPhase::started) return;
    phase_ = ProgramPhase::stopping;
    program_.stop([this] { phase_ = ProgramPhase::stopped; });
}

void Backup::note_progress(BackupProgress progress) {
    const Instant now = clock::since_boot();
    if (phase_ == ProgramPhase::started) {
        if (std::exchange(exits_seen_, program_.exits()) != program_.exits() || !program_.running())
            exited_at_ = now;
        if (exited_at_ && now < *exited_at_ + backup_crash_window && progress.trouble.empty() &&
            program_.exits() > 0)
            progress = with_trouble(progress, "the backup program: " + program_.last_exit());
    }
    if (progress.snapshot != progress_.snapshot) snapshot_since_ = now;
    progress_ = std::move(progress);
    if (progress_.trouble.empty())
        failing_since_.reset();
    else if (!failing_since_)
        failing_since_ = now;
}

void Backup::ask(Question question) {
    // Nothing waits for a program that hangs on a mount, so the last one may still be there.
    if (listing_ || question_)
        return question.post(
            CommandEnded{question.id, Unknown{"the last listing has not ended"}, Nothing{}});
    question_timer_.set(question.within, [this] {
        if (listing_) static_cast<void>(listing_->signal(SIGKILL).has_value());
        answer(Unknown{"the store of the backup does not answer"});
    });
    question_ = std::move(question);
    list_store();
}

// An agent that has just started first reads the settings and fetches the credentials.
void Backup::list_store() {
    if (!question_ || listing_) return;
    const auto fail = [this](std::string why) {
        answer(Refused{Refusal::not_reachable, std::move(why)});
    };
    if (!settings_) return settings_trouble_.empty() ? void() : fail(settings_trouble_);
    if (!settings_->enabled) return answer(Done{}, BackupRead{.is_off = true});
    if (runs_elsewhere()) return fail("only the backup's pod can read the store");
    if (!has_secrets_) return secrets_trouble_.empty() ? void() : fail(secrets_trouble_);
    const auto variables = store_variables(*settings_, spec_.credentials);
    if (!variables) return fail(where_and_what(variables.error()));
    const AskBackup& about = question_->about;
    process::Spec spec;
    spec.program = spec_.program.program;
    spec.arguments = {"backup",
                      "reach",
                      settings_->store,
                      "--lineage",
                      about.lineage.value,
                      "--epoch",
                      std::to_string(about.epoch.value),
                      "--timeline",
                      timeline_text(about.cluster_id)};
    if (!about.home.empty()) spec.arguments.insert(spec.arguments.end(), {"--name", about.home});
    if (!signing_key_.empty())
        spec.arguments.insert(spec.arguments.end(), {"--signer", signing_key_});
    spec.environment = follow_environment(spec_, *variables);
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { listing_exited(exit); });
    if (!child) return fail(where_and_what(child.error()));
    listing_ = std::move(*child);
}

void Backup::listing_exited(const ChildExit& exit) {
    const std::vector<std::string> lines = listing_->last_lines();
    listing_.reset();
    const std::string last = lines.empty() ? "the listing of the store has failed" : lines.back();
    BackupRead read;
    const char* end = last.data() + last.size();
    const auto parsed = std::from_chars(last.data(), end, read.newest.value);
    if (exit.signal == 0 && exit.status == 0 && parsed.ec == std::errc() && parsed.ptr == end)
        return answer(Done{}, read);
    answer(Unknown{last});
}

void Backup::answer(std::variant<Done, Refused, Unknown> outcome, CommandResult result) {
    const auto question = std::exchange(question_, std::nullopt);
    if (!question) return;
    question_timer_.cancel();
    const auto* refusal = std::get_if<Refused>(&outcome);
    const auto* unanswered = std::get_if<Unknown>(&outcome);
    if (refusal != nullptr || unanswered != nullptr)
        log_line_(log::Level::warning, "backup: was not compared with this replica's data: " +
                                           (refusal != nullptr ? refusal->text : unanswered->text));
    question->post(CommandEnded{question->id, std::move(outcome), std::move(result)});
}

std::optional<Revision> Backup::read_up_to() const {
    if (settings_ && !(settings_->enabled && settings_->continuous)) return std::nullopt;
    return is_responsible() ? progress_.written_revision : Revision{};
}

void Backup::update_access() {
    if (!settings_ || !settings_->enabled || !has_secrets_ || awaits_signing_key() ||
        !store_variables_)
        access_.reset();
    else if (!access_ || access_->signing_key != signing_key_)
        access_ = std::make_shared<Access>(Access{
            settings_->store, settings_->continuous, is_encrypted(*settings_), runs_elsewhere(),
            signing_key_, spec_.signing_key, follow_environment(spec_, *store_variables_)});
}

BackupReport Backup::report() const {
    BackupReport report{.known = settings_.has_value()};
    if (wanted_ && !settings_trouble_.empty())
        report.problem = Finding{
            .replica = std::nullopt,
            .since = {},
            .what = "the backup's settings cannot be read: " + settings_trouble_,
            .doing = is_responsible() ? "goes on with the earlier settings" : "makes no backup",
            .next_step = {"give the settings again: " + spec_.how_to_change}};
    if (settings_ && spec_.advice) report.advice = spec_.advice(*settings_);
    if (!settings_ || !settings_->enabled) return report;
    report.store = settings_->store;
    report.continuous = settings_->continuous;
    report.encrypted = is_encrypted(*settings_);
    report.signing_key = signing_key_;
    report.running = wanted_;
    if (!wanted_) {
        if (left_in_queue_ > Bytes{}) report.queues = {{.size = left_in_queue_}};
        return report;
    }
    const Instant now = clock::since_boot();
    const BackupFacts facts{
        .continuous = settings_->continuous,
        .running_for = now - responsible_since_.value_or(now),
        .failing_for = failing_since_ ? std::optional(now - *failing_since_) : std::nullopt,
        .drill_failed = !progress_.drill_trouble.empty(),
        .now = clock::wall(),
        .stored_until = progress_.stored_until,
        .next_snapshot = progress_.next_snapshot};
    report.progress = progress_;
    // A program that goes on from its spool names a snapshot before it has seen the store.
    if (progress_.trouble.empty()) report.written = {progress_.snapshot, now - snapshot_since_};
    report.health = backup_health(facts);
    if (facts.stored_until != Instant{})
        report.age = std::max(Span{}, facts.now - facts.stored_until);
    if (needs_attention(report.health)) report.problem = problem_of(report.health);
    return report;
}

Finding Backup::problem_of(BackupHealth health) const {
    Finding problem{.topic = Topic::replica,
                    .replica = std::nullopt,
                    .since = progress_.stored_until,
                    .what = "the backup to " + settings_->store,
                    .doing = "keeps trying; until then, new writes exist only on the volumes",
                    .next_step = {progress_.next_step}};
    std::string& advice = problem.next_step.advice;
    if (health == BackupHealth::drill_failed) {
        problem.since = {};
        problem.what += " may be unusable: " + progress_.drill_trouble;
        problem.doing = "goes on with the backup and repeats the drill within a day";
        advice = "find out why the restore failed";
    } else if (health == BackupHealth::failing) {
        problem.what += " fails: " + progress_.trouble;
        if (advice.empty()) advice = "correct what this error names";
        advice += "; for another store or new credentials, " + spec_.how_to_change;
    } else {
        problem.what +=
            " is behind: its program reports no error, so it waits for the store or etcd";
        advice = "check that the store answers, and how fast it takes uploads";
    }
    if (spec_.details) {
        advice += "; for details";
        problem.next_step.action = program_action(spec_.details(*settings_));
    }
    return problem;
}

}  // namespace quorate::agent
