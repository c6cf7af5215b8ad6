// Parses the command line of a program: its verbs, their options, --help, and errors. Only
// command_line.cpp includes CLI11: its headers take longer to compile than a verb does.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/duration.hpp"
#include "tools/cli/failure.hpp"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace quorate::cli {

struct Guide;

// Each call adds a constraint and returns the same option.
class Option {
  public:
    explicit Option(CLI::Option& option) : option_(&option) {}

    Option required() const;
    Option show_default() const;  // --help prints the variable's current value as the default
    Option in_range(int min, int max) const;
    Option in_range(unsigned min, unsigned max) const;
    Option one_of(const std::vector<std::string>& words) const;
    Option existing_directory() const;
    Option values(int count) const;      // for a list: exactly this many
    Option one_value_each_time() const;  // for a list: --set A --set B, not --set A B
    Option repeatable() const;  // for an option with `take`, which is then called for each value
    // The other options are given by name and must have been added before this one.
    Option excludes(const std::vector<std::string>& others) const;
    Option needs(const std::string& other) const;
    // If it is given, the verb reads what it names, and nothing in --dir.
    Option instead_of_dir() const;
    // The one file that the verb writes.
    Option names_output() const;

  private:
    CLI::Option* option_;
};

class Verb {
  public:
    Verb(CLI::App& app, Result<int>& status) : app_(&app), status_(&status) {}

    // Adds a subcommand. This verb then requires one.
    Verb add_verb(const std::string& name, const std::string& help) const;

    // `name` is "--name", "-n,--name", or "name" for a positional argument. `value` is set before
    // the verb runs, and must live until then: keep it in a shared_ptr that `runs` captures too.
    // The types it can have are at the end of command_line.cpp.
    template <class Value>
    Option add_option(const std::string& name, Value& value, const std::string& help) const;
    Option add_option(const std::string& name, Duration& value, const std::string& help) const;
    // Calls `take` with the value, before the verb runs.
    Option add_option(const std::string& name, const std::function<void(const std::string&)>& take,
                      const std::string& help) const;
    // Calls `take` with each value: --name A,B --name C.
    Option add_list(const std::string& name, const std::function<void(const std::string&)>& take,
                    const std::string& help) const;
    Option add_flag(const std::string& name, bool& value, const std::string& help) const;

    void runs(const std::function<Result<void>()>& act) const;
    // For a verb that ends with the status of another process, or with a verdict of the simulator.
    void runs_with_status(const std::function<Result<int>()>& act) const;
    // For a verb with subcommands, after they are added: what it does when none is named.
    void runs_alone(const std::function<Result<void>()>& act) const;
    // For a verb that another program handles: passes on all words after the verb, also --help.
    void passes_on(const std::function<Result<void>(std::vector<std::string>)>& act) const;

  private:
    CLI::App* app_;
    Result<int>* status_;  // of the program
};

// What a command line names.
struct Invocation {
    std::string verb;                // such as "restore plan"
    std::optional<std::string> dir;  // nullopt: the verb has no --dir; empty: it shows no default
    std::vector<std::string> instead_of_dir = {};
    std::optional<std::string> output = {};
    std::vector<std::string> paths = {};  // other values that may be a file, a directory or a store
};
using BeforeVerb = std::function<Result<void>(const Invocation&)>;

// Runs the verb that the arguments name, unless `before` fails, or prints help or an error. Returns
// the exit code of the program.
int run_program(const std::string& name, const Guide& guide,
                const std::function<void(const Verb& program)>& add_verbs, int argc, char** argv,
                const BeforeVerb& before = {});

}  // namespace quorate::cli
