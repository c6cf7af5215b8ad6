// The line to a child process that reads requests on its standard input and prints their replies:
// `quorate answer` itself, or the `kubectl exec` that runs it in a pod.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/questions/line.hpp"

namespace quorate::questions {

struct AnsweringProgram {
    std::vector<std::string> command;
    Span patience = minutes(1);  // for each reply, beyond the work of its question
    std::optional<std::vector<std::string>> environment = {};  // nullopt: inherited
    // Why it has ended, from what it printed on stderr. Not set: that text is the reason.
    std::function<Failure(const std::string& errors)> failure_in = {};
};

class ProgramLine final : public Line {
  public:
    static Result<std::unique_ptr<ProgramLine>> start(AnsweringProgram program);
    ~ProgramLine() override;  // ends the program, and gives it time to delete its copies

    Result<std::string> call(const std::string& request, Span work) override;

    // The two halves of call(). nullopt: the reply is not whole after this wait.
    void send(const std::string& request);
    Result<std::optional<std::string>> receive(Span wait);

  private:
    explicit ProgramLine(AnsweringProgram program) : program_(std::move(program)) {}
    bool ends_within(Span wait);
    Failure why_it_ended();

    const AnsweringProgram program_;
    FileDescriptor socket_;  // its standard input and output
    FileDescriptor errors_;
    pid_t pid_ = 0;  // 0: it has ended
    bool is_working_ = false;
    std::string received_;
};

}  // namespace quorate::questions
