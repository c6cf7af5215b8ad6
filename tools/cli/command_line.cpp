#include "tools/cli/command_line.hpp"

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>

#include "adapters/config/settings.hpp"
#include "tools/cli/commit.hpp"
#include "tools/cli/printable.hpp"

namespace quorate::cli {
namespace {

// Prints CLI11's message on one line, in the form of our own errors.
Exit say(const CLI::App& app, const CLI::ParseError& error) {
    const CLI::App* asked = &app;
    std::string command = app.get_name();
    while (!asked->get_subcommands().empty()) {
        asked = asked->get_subcommands().front();
        command += " " + asked->get_name();
    }
    std::string line = error.what();
    for (char& c : line)
        if (c == '\n') c = ' ';
    std::vector<std::string> verbs;
    for (const CLI::App* verb : asked->get_subcommands({}))
        verbs.push_back(verb->get_name());
    const std::vector<std::string> left = asked->remaining();
    if (!verbs.empty() && !left.empty() && !left.front().starts_with("-"))
        line = "unknown command \"" + left.front() + "\"; the closest match is \"" +
               agent::nearest(left.front(), verbs) + "\"";
    return fail(Exit::usage, line + "; " + command + " --help lists the choices");
}

}  // namespace

Option Option::required() const {
    option_->required();
    return *this;
}

Option Option::show_default() const {
    option_->capture_default_str();
    return *this;
}

Option Option::in_range(int min, int max) const {
    option_->check(CLI::Range(min, max));
    return *this;
}

Option Option::in_range(unsigned min, unsigned max) const {
    option_->check(CLI::Range(min, max));
    return *this;
}

Option Option::one_of(const std::vector<std::string>& words) const {
    option_->check(CLI::IsMember(words));
    return *this;
}

Option Option::existing_directory() const {
    option_->check(CLI::ExistingDirectory);
    return *this;
}

Option Option::values(int count) const {
    option_->expected(count);
    return *this;
}

Option Option::one_value_each_time() const {
    option_->allow_extra_args(false);
    return *this;
}

Option Option::excludes(const std::vector<std::string>& others) const {
    for (const std::string& other : others)
        option_->excludes(other);
    return *this;
}

Option Option::needs(const std::string& other) const {
    option_->needs(other);
    return *this;
}

Verb Verb::add_verb(const std::string& name, const std::string& help) const {
    app_->require_subcommand(1);
    return {*app_->add_subcommand(name, help), *exit_};
}

template <class Value>
Option Verb::add_option(const std::string& name, Value& value, const std::string& help) const {
    return Option(*app_->add_option(name, value, help));
}

Option Verb::add_option(const std::string& name,
                        const std::function<void(const std::string&)>& take,
                        const std::string& help) const {
    return Option(*app_->add_option_function<std::string>(name, take, help));
}

Option Verb::add_list(const std::string& name, const std::function<void(const std::string&)>& take,
                      const std::string& help) const {
    const auto take_all = [take](const std::vector<std::string>& values) {
        for (const std::string& value : values)
            take(value);
    };
    return Option(*app_->add_option_function<std::vector<std::string>>(name, take_all, help)
                       ->delimiter(',')
                       ->allow_extra_args(false));
}

Option Verb::add_flag(const std::string& name, bool& value, const std::string& help) const {
    return Option(*app_->add_flag(name, value, help));
}

void Verb::runs(const std::function<Exit()>& act) const {
    app_->callback([act, exit = exit_] { *exit = act(); });
}

void Verb::runs_alone(const std::function<Exit()>& act) const {
    app_->require_subcommand(0, 1);
    app_->callback([act, app = app_, exit = exit_] {
        if (app->get_subcommands().empty()) *exit = act();
    });
}

void Verb::passes_on(const std::function<Exit(std::vector<std::string>)>& act) const {
    app_->set_help_flag();
    app_->prefix_command();
    app_->callback([act, app = app_, exit = exit_] { *exit = act(app->remaining()); });
}

int run_program(const std::string& name, const std::string& purpose,
                const std::function<void(const Verb& program)>& add_verbs, int argc, char** argv) {
    print_only_text(std::cout);
    print_only_text(std::cerr);
    CLI::App app(purpose, name);
    app.set_version_flag("--version", name + " " + release());
    Exit exit = Exit::ok;
    try {
        add_verbs(Verb(app, exit));
        app.parse(argc, argv);
    } catch (const CLI::Success& help) {
        return app.exit(help);
    } catch (const CLI::ParseError& error) {
        exit = say(app, error);
    } catch (const std::exception& error) {
        exit = fail(Exit::failed, std::string("unexpected: ") + error.what());
    }
    return static_cast<int>(exit);
}

template Option Verb::add_option(const std::string&, std::string&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::int64_t&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::uint32_t&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::uint64_t&, const std::string&) const;
template Option Verb::add_option(const std::string&, double&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::vector<std::string>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::string>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::int64_t>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::uint32_t>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::uint64_t>&,
                                 const std::string&) const;

}  // namespace quorate::cli
