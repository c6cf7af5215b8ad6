#include "tools/cli/command_line.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <iostream>
#include <optional>
#include <span>

#include "adapters/base/spelling.hpp"
#include "adapters/base/units.hpp"
#include "tools/cli/commit.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/syntax.hpp"

namespace quorate::cli {
namespace {

// An option has one kind of value in all verbs. Numbers are N.
constexpr std::pair<const char*, const char*> value_names[] = {
    {"DURATION",
     " --timeout --request-timeout --ttl --since --older-than --schedule --drill "
     "--prove-every --until "},
    {"DIR", " --dir --config-dir --cert-dir --data --spool --workplace --failures "},
    {"FILE",
     " --token-file --password-file --identity --cacert --cert --cert-key --hosts-file "
     "--snapshot-file --report --kubeconfig --tape --scenario --waivers --cluster-identity "},
    {"N|N..N", " --diff "},
    {"PATH", " --to --journal --kubectl "},
    {"RELEASE|PATH", " --etcd --through "},
    {"NAME",
     " --name --unit --user --group --cluster --context --namespace --as --as-group "
     "--statefulset --kube-namespace --tls-san --cut-off --etcd-user --site "},
    {"URL", " --server --endpoint --datastore-endpoint "},
    {"ADDRESS", " --bind --advertise --metrics "},
    {"TOKEN", " --token "},
    {"ID", " --approve --replaces "},
    {"KEY", " --key --before-delete --unset --signed-by --encrypt-to "},
    {"SOURCE", " --from --use "},
    {"STORE", " --backup "},
    {"FORMAT", " --output --format "},
    {"TIME", " --at "},
    {"PREFIX", " --kube-prefix "},
    {"KEY=VALUE", " --set "},
    {"KIND", " --accept-loss --for "},
    {"RULES", " --keep "},
    {"SIZE", " --storage "},
    {"COMMAND", " --then "}};

std::string in_capitals(std::string word) {
    for (char& letter : word)
        letter = static_cast<char>(std::toupper(letter));
    return word;
}

std::string value_name_of(const std::string& option, const std::string& type) {
    if (type.starts_with("INT") || type.starts_with("UINT") || type.starts_with("FLOAT"))
        return "N";
    if (type.starts_with("DURATION")) return "DURATION";
    for (const auto& [value, options] : value_names)
        if (std::string_view(options).find(" " + option + " ") != std::string_view::npos)
            return value;
    return in_capitals(option.substr(2));
}

OptionSyntax syntax_of(const CLI::Option& option) {
    OptionSyntax syntax;
    const std::string type = option.get_type_name();
    syntax.name = option.get_positional() ? in_capitals(option.get_name()) : option.get_name();
    if (!option.get_snames().empty()) syntax.short_name = "-" + option.get_snames().front();
    if (!syntax.is_argument() && option.get_expected_max() > 0)
        syntax.value = value_name_of(syntax.name, type);
    // CLI11 writes the type of one_of() as "TEXT:{a,b}".
    if (const std::size_t open = type.find('{'); open != std::string::npos)
        syntax.choices = CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
    syntax.help = option.get_description();
    syntax.default_value = option.get_default_str();
    syntax.is_required = option.get_required();
    syntax.is_list = option.get_items_expected_max() > 1;
    return syntax;
}

std::string path_of(const CLI::App& app) {
    if (app.get_parent() == nullptr) return "";
    const std::string above = path_of(*app.get_parent());
    return above.empty() ? app.get_name() : above + " " + app.get_name();
}

bool is_internal(const std::string& path, const Guide& guide) {
    if (path.find(' ') != std::string::npos)
        return std::ranges::count(guide.internal_paths, path) > 0;
    return !guide.groups.empty() && std::ranges::none_of(guide.groups, [&](const auto& group) {
        return std::ranges::count(group.verbs, path) > 0;
    });
}

VerbSyntax syntax_of(const CLI::App& app, const Guide& guide) {
    VerbSyntax verb{app.get_name(), path_of(app), app.get_description(), {}, {}};
    verb.runs_alone = app.get_require_subcommand_min() == 0;
    for (const CLI::Option* option : app.get_options())
        if (option != app.get_help_ptr() && option != app.get_version_ptr())
            verb.options.push_back(syntax_of(*option));
    std::stable_partition(verb.options.begin(), verb.options.end(),
                          std::mem_fn(&OptionSyntax::is_argument));
    for (const CLI::App* below : app.get_subcommands({}))
        if (!is_internal(path_of(*below), guide)) verb.verbs.push_back(syntax_of(*below, guide));
    return verb;
}

// An empty value is usually a variable of a script that is not set. It must not pass for the
// default, which may be all replicas or the newest backup, nor for the number 0.
constexpr std::string_view is_empty_value = "is empty; give it a value";

std::string refuse_empty(const std::string& value) {
    return value.empty() ? std::string(is_empty_value) : "";
}

// CLI11 would read 010 as 8, and too large a number as the largest.
template <class Number>
std::string to_plain_decimal(std::string& value) {
    if (value.empty()) return refuse_empty(value);
    Number number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    if (error == std::errc::result_out_of_range) return value + " is too large";
    if (error != std::errc() || end != value.data() + value.size())
        return value + " is not a whole number" + (std::is_signed_v<Number> ? "" : " from 0 on");
    value = std::to_string(number);
    return "";
}

template <class Value>
auto plain_type_of(const std::optional<Value>&) -> Value;
template <class Value>
auto plain_type_of(const Value&) -> Value;

// CLI11 would take the next word for the value of "--name=".
std::optional<std::string> option_without_value(std::span<char*> words) {
    for (const std::string_view word : words) {
        if (word == "--") break;
        if (word.starts_with("--") && word.find('=') == word.size() - 1)
            return std::string(word.substr(0, word.size() - 1));
    }
    return std::nullopt;
}

// Whether the words name a verb of runs_change, and ask it for JSON. CLI11 stops at the first
// mistake, which may come before that option.
bool asks_for_json_outcome(const CLI::App& program, std::span<char*> words) {
    const CLI::App* verb = &program;
    std::string_view before;
    bool asks = false;
    for (const std::string_view word : words) {
        if (word == "--") break;
        if (word == "--help" || word == "-h") return false;
        const auto named =
            verb->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
        if (!named.empty()) verb = named.front();
        asks = asks || word == "--output=json" || word == "-ojson" ||
               (word == "json" && (before == "--output" || before == "-o"));
        before = word;
    }
    const CLI::Option* output = verb->get_option_no_throw("--output");
    return asks && output != nullptr && output->get_description() == change_output_help;
}

Result<int> status_of(const Result<void>& done) {
    QUORATE_TRY(done);
    return 0;
}

// CLI11's groups of options, which the help does not use.
constexpr const char* instead_of_dir_group = "instead of --dir";
constexpr const char* output_group = "output";

bool may_name_path(const OptionSyntax& option) {
    constexpr std::string_view kinds[] = {"DIR", "FILE", "PATH", "SOURCE", "STORE"};
    return option.name == "--signed-by" ||
           std::ranges::count(kinds, option.is_argument() ? option.name : option.value) > 0;
}

Invocation invocation_of(const CLI::App& verb) {
    Invocation invocation{path_of(verb), std::nullopt};
    for (const CLI::Option* option : verb.get_options()) {
        const std::vector<std::string>& given = option->results();
        const std::string value = given.empty() ? option->get_default_str() : given.back();
        if (option->get_name() == "--dir")
            invocation.dir = value;
        else if (option->get_group() == output_group)
            invocation.output = value;
        else if (option->get_group() == instead_of_dir_group)
            std::ranges::copy(given, std::back_inserter(invocation.instead_of_dir));
        else if (!given.empty() && may_name_path(syntax_of(*option)))
            std::ranges::copy(given, std::back_inserter(invocation.paths));
    }
    return invocation;
}

class Program {
  public:
    Program(const std::string& name, const Guide& guide, const BeforeVerb& before)
        : guide_(guide), app_(guide.purpose, name) {
        app_.set_version_flag("--version", name + " " + release());
        // CLI11 calls this before the callback of any verb.
        app_.parse_complete_callback([this, before] {
            if (before && status_) status_ = status_of(before(invocation_of(asked_verb())));
        });
    }

    Result<int> run(const std::function<void(const Verb&)>& add_verbs, int argc, char** argv) {
        try {
            add_verbs(Verb(app_, status_));
            add_verbs_about_itself(Verb(app_, status_));
            if (argc == 1) return print_help(app_);
            if (argv[1] == std::string_view(completion_verb))
                return print(completions(syntax(), {argv + 2, argv + argc}));
            if (asks_for_json_outcome(app_, {argv + 1, argv + argc})) begin_json_outcome();
            if (const auto option = option_without_value({argv + 1, argv + argc}))
                return bad_input(*option + ": " + std::string(is_empty_value));
            app_.parse(argc, argv);
            return status_;
        } catch (const CLI::CallForHelp&) {
            const CLI::App& verb = asked_verb();
            const std::vector<std::string> left = verb.remaining();
            if (left.empty() || left.front().starts_with('-') ||
                syntax_of(verb, guide_).verbs.empty())
                return print_help(verb);
            return bad_input(unknown_verb(verb, left.front()) + "; see " + command(path_of(verb)) +
                             " --help");
        } catch (const CLI::Success& version) {
            return print(std::string(version.what()) + "\n");
        } catch (const CLI::ParseError& error) {
            const CLI::App& verb = asked_verb();
            return bad_input(mistake_in(verb, error.what()) + "; see " + command(path_of(verb)) +
                             " --help");
        } catch (const std::exception& error) {
            return failure_of(FailureCause::other, std::string("unexpected: ") + error.what());
        }
    }

  private:
    void add_verbs_about_itself(const Verb& program) {
        const Verb help = program.add_verb("help", "describes a command, or all of them");
        help.add_option("command", help_words_, "such as restore plan");
        help.add_option("--format", help_format_, "print the whole reference, as man or markdown")
            .one_of({"man", "markdown"})
            .excludes({"command"});
        help.runs_with_status([this] { return help_verb(); });
        // kubectl completes the verbs of its plugins itself.
        if (is_internal("completion", guide_) || guide_.groups.empty()) return;
        const Verb completion = program.add_verb("completion", "prints the completion for a shell");
        completion
            .add_option("shell", shell_,
                        "bash, zsh or fish; in bash, load the output with source <(...)")
            .one_of({"bash", "zsh", "fish"})
            .required();
        completion.runs_with_status(
            [this] { return print(completion_script(shell_, app_.get_name())); });
    }

    Result<int> help_verb() {
        if (help_format_ == "man") return print(manual_page(syntax()));
        if (help_format_ == "markdown") return print(reference_page(syntax()));
        const CLI::App* verb = &app_;
        for (const std::string& word : help_words_) {
            const auto named =
                verb->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
            if (named.empty())
                return bad_input(unknown_verb(*verb, word) + "; see " + command(path_of(*verb)) +
                                 " --help");
            verb = named.front();
        }
        return print_help(*verb);
    }

    std::string unknown_verb(const CLI::App& above, const std::string& word) const {
        const VerbSyntax listed = syntax_of(above, guide_);
        std::vector<std::string> names;
        for (const VerbSyntax& verb : listed.verbs)
            names.push_back(verb.name);
        std::string meant = near_word(word, names);
        if (!meant.empty() && !listed.path.empty()) meant = listed.path + " " + meant;
        const std::string typed = listed.path.empty() ? word : listed.path + " " + word;
        if (guide_.synonyms.contains(typed)) meant = guide_.synonyms.at(typed);
        if (guide_.done_elsewhere.contains(typed))
            return "unknown command \"" + typed + "\"; " + guide_.done_elsewhere.at(typed);
        return "unknown command \"" + typed + "\"" +
               (meant.empty() ? "" : "; you may mean " + command(meant));
    }

    // CLI11 reports a missing option before one that is misspelled.
    std::string mistake_in(const CLI::App& verb, std::string message) const {
        const VerbSyntax listed = syntax_of(verb, guide_);
        const std::vector<std::string> left = verb.remaining();
        const auto stranger = std::ranges::find_if(
            left, [](const std::string& word) { return word.starts_with('-') && word != "--"; });
        if (!left.empty() && stranger != left.begin() && !listed.verbs.empty())
            return unknown_verb(verb, left.front());
        std::vector<std::string> names;
        // An option before a missing verb may well be one of that verb.
        const bool lacks_verb = !listed.runs_alone && !listed.path.empty();
        if (stranger != left.end() && !lacks_verb) {
            for (const OptionSyntax& option : listed.options)
                if (!option.is_argument()) names.push_back(option.name);
            const std::string word = stranger->substr(0, stranger->find('='));
            const std::string meant = near_word(word, names);
            return "unknown option " + word + (meant.empty() ? "" : "; you may mean " + meant);
        }
        for (const VerbSyntax& below : listed.verbs)
            names.push_back(below.name);
        if (lacks_verb) return listed.path + " needs one of: " + CLI::detail::join(names, ", ");
        if (const auto [example, end] = guide_.examples.equal_range(listed.path); !left.empty())
            return "unexpected argument \"" + left.front() + "\"" +
                   (example == end ? "" : "; an example: " + command(example->second));
        if (const auto early = app_.remaining(); !early.empty() && early.front().starts_with('-'))
            return early.front() + ": options come after the command";
        if (const auto at = message.find(": At Most 1 required"); at != std::string::npos)
            return message.substr(0, at) + ": is given more than once";
        if (constexpr std::string_view no_number = "Could not convert: ";
            message.starts_with(no_number))
            return message.substr(no_number.size()) + ": must be a number";
        std::ranges::replace(message, '\n', ' ');
        return message;
    }

    const CLI::App& asked_verb() const {
        const CLI::App* verb = &app_;
        while (!verb->get_subcommands().empty())
            verb = verb->get_subcommands().front();
        return *verb;
    }

    std::string command(const std::string& path) const {
        return path.empty() ? app_.get_name() : app_.get_name() + " " + path;
    }
    ProgramSyntax syntax() const { return {app_.get_name(), guide_, syntax_of(app_, guide_)}; }
    Result<int> print_help(const CLI::App& verb) const {
        return print(help_text(syntax(), syntax_of(verb, guide_)));
    }
    static Result<int> print(const std::string& text) {
        std::cout << text << std::flush;
        return 0;
    }

    const Guide& guide_;
    CLI::App app_;
    Result<int> status_ = 0;
    std::vector<std::string> help_words_;
    std::string help_format_;
    std::string shell_;
};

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

Option Option::repeatable() const {
    option_->trigger_on_parse();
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

Option Option::instead_of_dir() const {
    option_->group(instead_of_dir_group);
    return *this;
}

Option Option::names_output() const {
    option_->group(output_group);
    return *this;
}

Verb Verb::add_verb(const std::string& name, const std::string& help) const {
    app_->require_subcommand(1);
    return {*app_->add_subcommand(name, help), *status_};
}

template <class Value>
Option Verb::add_option(const std::string& name, Value& value, const std::string& help) const {
    using Plain = decltype(plain_type_of(value));
    CLI::Option& option = *app_->add_option(name, value, help);
    // A list of arguments may be the command of another program, and that may have empty words.
    if constexpr (std::is_integral_v<Plain>)
        option.transform(CLI::Validator(to_plain_decimal<Plain>, ""));
    else if (!std::is_same_v<Plain, std::vector<std::string>> || option.nonpositional())
        option.check(refuse_empty);
    return Option(option);
}

Option Verb::add_option(const std::string& name,
                        const std::function<void(const std::string&)>& take,
                        const std::string& help) const {
    return Option(*app_->add_option_function<std::string>(name, take, help)->check(refuse_empty));
}

Option Verb::add_option(const std::string& name, Duration& value, const std::string& help) const {
    const auto take = [name, &value, status = status_](const std::string& text) {
        value.text = text;
        if (const auto span = parse_span(text))
            value.us = span->us;
        else
            *status =
                bad_input("\"" + text + "\" is not a duration such as 500ms, 60s or 2m", name);
    };
    return Option(*app_->add_option_function<std::string>(name, take, help)
                       ->type_name("DURATION")
                       ->check(refuse_empty)
                       ->default_function([&value] { return value.text; }));
}

Option Verb::add_list(const std::string& name, const std::function<void(const std::string&)>& take,
                      const std::string& help) const {
    const auto take_all = [take](const std::vector<std::string>& values) {
        for (const std::string& value : values)
            take(value);
    };
    return Option(*app_->add_option_function<std::vector<std::string>>(name, take_all, help)
                       ->check(refuse_empty)
                       ->delimiter(',')
                       ->allow_extra_args(false));
}

Option Verb::add_flag(const std::string& name, bool& value, const std::string& help) const {
    return Option(*app_->add_flag(name, value, help));
}

void Verb::runs(const std::function<Result<void>()>& act) const {
    runs_with_status([act] { return status_of(act()); });
}

// An option may have failed already.
void Verb::runs_with_status(const std::function<Result<int>()>& act) const {
    app_->callback([act, status = status_] {
        if (*status) *status = act();
    });
}

void Verb::runs_alone(const std::function<Result<void>()>& act) const {
    app_->require_subcommand(0, 1);
    app_->callback([act, app = app_, status = status_] {
        if (*status && app->get_subcommands().empty()) *status = status_of(act());
    });
}

void Verb::passes_on(const std::function<Result<void>(std::vector<std::string>)>& act) const {
    app_->set_help_flag();
    app_->prefix_command();
    runs([act, app = app_] { return act(app->remaining()); });
}

int run_program(const std::string& name, const Guide& guide,
                const std::function<void(const Verb& program)>& add_verbs, int argc, char** argv,
                const BeforeVerb& before) {
    print_only_text(std::cout);
    print_only_text(std::cerr);
    const Result<int> status = Program(name, guide, before).run(add_verbs, argc, argv);
    const int code = conclude(status);
    end_json_outcome(status, code);
    // A script on a full disk must not take a part of the result for all of it.
    if (!std::cout.flush() && (code == 0 || code == exit_code_of(FailureCause::findings)))
        return conclude(Result<void>(failure_of(FailureCause::other, "cannot write to stdout")));
    return code;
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
