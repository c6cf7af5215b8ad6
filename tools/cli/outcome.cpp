#include "tools/cli/outcome.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <iostream>
#include <mutex>
#include <optional>
#include <streambuf>

#include "adapters/json/text.hpp"
#include "tools/cli/replica_names.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t remembered_line_max = 4096;

// Passes text on, and remembers the last line that begins with a prefix, without that prefix.
class LastLine final : public std::streambuf {
  public:
    LastLine(std::ostream& stream, std::string prefix)
        : stream_(stream), target_(stream.rdbuf(this)), prefix_(std::move(prefix)) {}
    LastLine(const LastLine&) = delete;
    LastLine& operator=(const LastLine&) = delete;
    ~LastLine() override { stream_.rdbuf(target_); }

    std::string text() const {
        const std::scoped_lock lock(mutex_);
        return last_;
    }

  private:
    int_type overflow(int_type letter) override {
        if (traits_type::eq_int_type(letter, traits_type::eof()))
            return traits_type::not_eof(letter);
        const char one = traits_type::to_char_type(letter);
        return xsputn(&one, 1) == 1 ? letter : traits_type::eof();
    }
    std::streamsize xsputn(const char* text, std::streamsize size) override {
        const std::scoped_lock lock(mutex_);
        for (const char letter : std::string_view(text, static_cast<std::size_t>(size))) {
            if (letter == '\n')
                end_line();
            else if (line_.size() < remembered_line_max)
                line_ += letter;
        }
        return target_->sputn(text, size);
    }
    int sync() override { return target_->pubsync(); }

    void end_line() {
        if (!line_.empty() && line_.starts_with(prefix_) &&
            !line_.starts_with("quorate: warning: "))
            last_ = line_.substr(prefix_.size());
        line_.clear();
    }

    std::ostream& stream_;
    std::streambuf* const target_;
    const std::string prefix_;
    mutable std::mutex mutex_;
    std::string line_;
    std::string last_;
};

struct JsonRun {
    int real_stdout = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    LastLine printed{std::cout, ""};
    LastLine failure{std::cerr, "quorate: "};
    Outcome outcome = {};
};

// A process has one stdout, and runs one verb.
std::optional<JsonRun> json_run;

// A reader of stdout would otherwise wait for a child that stays in the background.
void close_real_stdout_in_child() {
    if (json_run) ::close(std::exchange(json_run->real_stdout, -1));
}

std::string last_line_of(const Outcome& outcome) {
    const std::string line = with_names(outcome.message);
    if (outcome.has_changed || !outcome.was_asked_to_change) return line;
    return (line.empty() ? "" : line + "; ") + "nothing was changed";
}

nlohmann::json json_of_success(const JsonRun& run) {
    nlohmann::json json = run.outcome.fields;
    const std::string line = last_line_of(run.outcome);
    json["changed"] = run.outcome.has_changed;
    if (!run.outcome.was_asked_to_change)
        json["message"] = "nothing was changed";
    else
        json["message"] = line.empty() ? run.printed.text() : line;
    return json;
}

// Only some causes promise that nothing was changed, and so does a refusal that says it. After
// other failures, that is not known.
nlohmann::json json_of_failure(const JsonRun& run, const Result<int>& status, int code) {
    using enum FailureCause;
    const FailureCause cause = status ? other : status.error().cause;
    const std::string line = run.failure.text();
    const bool is_unchanged = cause == input || cause == needs_key || cause == needs_consent ||
                              (cause == refusal && line.contains("; nothing was changed"));
    return {{"changed", is_unchanged ? nlohmann::json(false) : nlohmann::json()},
            {"failed", true},
            {"exit_code", code},
            {"message", line.empty() ? run.printed.text() : line}};
}

}  // namespace

Outcome Outcome::with(const std::string& name, nlohmann::json value) const {
    Outcome outcome = *this;
    outcome.fields[name] = std::move(value);
    return outcome;
}

Outcome changed(std::string message) { return {true, std::move(message)}; }

Result<Outcome> as_change(const Result<void>& done) {
    QUORATE_TRY(done);
    return changed();
}

Outcome unchanged(std::string message) { return {false, std::move(message)}; }

Outcome listing() { return {.was_asked_to_change = false}; }

void runs_change(const Verb& verb, const std::function<Result<Outcome>()>& act) {
    // run_program acts on the value, since a failure may come before the option is parsed.
    const auto format = std::make_shared<std::string>("text");
    verb.add_option("-o,--output", *format, change_output_help)
        .one_of({"text", "json"})
        .show_default();
    verb.runs([act, format]() -> Result<void> {
        const Outcome outcome = QUORATE_TRY(act());
        if (json_run)
            json_run->outcome = outcome;
        else if (const std::string line = last_line_of(outcome);
                 !line.empty() && !outcome.is_message_only_in_json)
            std::cout << line << std::endl;
        return {};
    });
}

bool hand_over_json_outcome() {
    if (!json_run) return false;
    std::cout.flush();
    ::dup2(json_run->real_stdout, STDOUT_FILENO);
    return true;
}

void begin_json_outcome() {
    std::cout.flush();
    json_run.emplace();
    ::dup2(STDERR_FILENO, STDOUT_FILENO);
    ::pthread_atfork(nullptr, nullptr, close_real_stdout_in_child);
}

void end_json_outcome(const Result<int>& status, int code) {
    if (!json_run) return;
    std::cout.flush();
    const nlohmann::json json =
        code == 0 ? json_of_success(*json_run) : json_of_failure(*json_run, status, code);
    const int real_stdout = json_run->real_stdout;
    json_run.reset();
    if (real_stdout < 0) return;
    ::dup2(real_stdout, STDOUT_FILENO);
    ::close(real_stdout);
    std::cout << json_lines(json) << std::endl;
}

}  // namespace quorate::cli
