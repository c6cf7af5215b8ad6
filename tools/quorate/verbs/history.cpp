// quorate history: when keys were written, what they held, and which are written most.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/base64.hpp"
#include "adapters/base/number.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/history/sources.hpp"
#include "tools/quorate/history/value_text.hpp"
#include "tools/quorate/history/writes.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/restore/undo.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr unsigned history_rows_max = 1'000'000;

struct HistoryArguments : HistoryPlace {
    using HistoryPlace::HistoryPlace;

    std::string program = "quorate";
    std::optional<std::string> key;
    std::optional<std::string> prefix;
    std::optional<std::string> since;
    std::optional<std::int64_t> revision;
    std::optional<std::string> difference;
    std::uint32_t limit = 50;
    bool top = false;
    bool raw = false;
    bool shows_secrets = false;
};

using ValueAt = std::optional<backup::KeyValueAt>;

// "7..9", or "9" for what revision 9 has changed.
Result<std::pair<Revision, Revision>> compared_revisions(const std::string& text) {
    const std::size_t dots = text.find("..");
    const auto to = parse_number<std::int64_t>(dots == text.npos ? text : text.substr(dots + 2));
    const auto from = dots != text.npos ? parse_number<std::int64_t>(text.substr(0, dots))
                      : to > 0          ? std::optional(*to - 1)
                                        : std::nullopt;
    if (from > 0 && to > 0) return std::pair(Revision{*from}, Revision{*to});
    return bad_input("needs the revision of a write, or two such as 81244..83006", "--diff");
}

Result<void> check_history_arguments(const HistoryArguments& arguments) {
    if (arguments.key && arguments.key->empty())
        return bad_input("is empty; for all keys, leave it out", "KEY");
    if (!arguments.key && (arguments.raw || arguments.difference))
        return bad_input("needs one key, as in: history /shop/prices " +
                             std::string(arguments.raw ? "--revision 7 --raw" : "--diff 7"),
                         arguments.raw ? "--raw" : "--diff");
    if (arguments.raw && ::isatty(STDOUT_FILENO) == 1)
        return bad_input("prints any bytes; send them to a file or a pipe", "--raw");
    if (arguments.raw && arguments.format.name != "text" && !arguments.format.name.empty())
        return bad_input("excludes --output; JSON has the bytes in base64", "--raw");
    if (arguments.difference) QUORATE_TRY(compared_revisions(*arguments.difference));
    QUORATE_TRY(agent::moment_of(
        {.time = arguments.since, .revision = arguments.revision, .deleted_key = {}}));
    return {};
}

class HistoryCommand {
  public:
    HistoryCommand(const HistoryArguments& arguments, const OpenHistory& history)
        : arguments_(arguments), history_(history) {}

    Result<void> run() {
        if (arguments_.revision)
            return arguments_.key ? print_value(Revision{*arguments_.revision})
                                  : print_writes_of(Revision{*arguments_.revision});
        if (arguments_.difference) return print_difference();
        if (arguments_.top || (!arguments_.key && !arguments_.prefix)) return print_most_written();
        return print_writes();
    }

  private:
    Result<void> read(const std::function<void(const backup::KeyWrite&)>& see_selected,
                      const std::function<void()>& see_gap = {}) {
        const std::string prefix = arguments_.key.value_or(arguments_.prefix.value_or(""));
        const auto see = [&](const backup::KeyWrite& write) {
            if (!write.key.starts_with(prefix)) return;
            if (!arguments_.key || write.key == prefix)
                see_selected(write);
            else
                has_longer_keys_ = true;
        };
        const auto note = [&](const backup::HistoryGap& gap) {
            gaps_.push_back(gap);
            if (see_gap) see_gap();
        };
        since_ = QUORATE_TRY(agent::moment_of({arguments_.since, {}, {}})).time;
        const auto end = backup::read_history(history_.sources(), since_, {see, note});
        if (!end) return unusable(end.error());
        end_ = *end;
        return {};
    }

    void print(nlohmann::json json, const std::string& answer, const std::string& next) const {
        json.update(extent_json(gaps_, end_));
        if (!printed(arguments_.format, json))
            std::cout << answer << render_extent(gaps_, end_) << next << std::flush;
    }

    std::string no_write() const {
        return "No write" +
               (arguments_.key      ? " to " + escaped_key(*arguments_.key)
                : arguments_.prefix ? " under " + escaped_key(*arguments_.prefix)
                                    : "") +
               (arguments_.revision ? " of revision " + std::to_string(*arguments_.revision) : "") +
               " is known" + (arguments_.since ? " since " + utc_text(since_) : "") + ".\n";
    }

    Result<void> print_most_written() {
        MostWritten most(arguments_.limit);
        QUORATE_TRY(read([&](const backup::KeyWrite& write) { most.add(write); }));
        print(most.json(), most.is_empty() ? no_write() : most.text(), "");
        return {};
    }

    Result<void> print_writes() {
        LastWrites writes(arguments_.limit);
        QUORATE_TRY(read([&](const backup::KeyWrite& write) { writes.add(write); },
                         [&] { writes.note_gap(); }));
        if (!writes.rows().empty())
            print(writes.json(), writes.text(!arguments_.key),
                  on_earlier_writes(writes) + next_steps(writes));
        else if (has_longer_keys_)
            print(writes.json(), no_write(),
                  "Other keys begin with it: " + again("--prefix " + key_as_word(*arguments_.key)) +
                      "\n");
        else
            print(writes.json(), no_write(), "");
        return {};
    }

    Result<void> print_writes_of(Revision revision) {
        LastWrites writes(arguments_.limit);
        RevisionUndo undo(revision);
        QUORATE_TRY(read([&](const backup::KeyWrite& write) {
            if (write.revision == revision) writes.add(write);
            undo.add(write);
        }));
        if (writes.rows().empty()) {
            print(writes.json(), no_write(), "");
            return {};
        }
        const std::string prefix = arguments_.prefix.value_or("");
        const std::string command =
            to_undo(revision, prefix.empty() ? "" : " --prefix " + key_as_word(prefix));
        print(writes.json(), writes.text(true),
              undo.on_created_keys() + undo.on_later_writes() +
                  (undo.takes_back_a_key() ? command : ""));
        return {};
    }

    // A restore needs every change since its snapshot, and a single value does not.
    bool can_restore_before(Revision revision) const {
        const bool follows_damage = std::ranges::any_of(gaps_, [&](const backup::HistoryGap& gap) {
            return gap.why == backup::HistoryGap::Why::unreadable && gap.after < revision;
        });
        return history_.cluster() != nullptr && !history_.store().empty() && !follows_damage;
    }

    std::string to_take_back(Revision first, Revision last, const std::string& options) const {
        const std::string& named = arguments_.source.place;
        return "To take back " +
               (first == last ? "revision " : "revisions " + std::to_string(first.value) + " to ") +
               std::to_string(last.value) + ": " +
               history_.cluster()->command(
                   "restore plan" + (named.empty() ? "" : " " + as_word(named)),
                   options + choice_options()) +
               "\n";
    }

    // Empty: `restore plan` would refuse.
    std::string to_undo(Revision revision, const std::string& keys) const {
        if (!can_restore_before(revision) || !is_whole_from(revision, gaps_)) return "";
        return to_take_back(revision, revision, keys + " --undo " + std::to_string(revision.value));
    }

    std::string choice_options() const {
        std::string options;
        for (const std::string& word : choice_words(arguments_.source))
            options += " " + as_word(word);
        return options;
    }

    // This command with other words, on the same sources.
    std::string again(const std::string& words) const {
        const auto option = [](const char* name, const std::string& value) {
            return value.empty() ? "" : std::string(" ") + name + " " + as_word(value);
        };
        const std::string options = " " + words + option("--from", arguments_.source.place) +
                                    choice_options() + option("--endpoint", arguments_.endpoint) +
                                    option("--cert-dir", arguments_.access.keys) +
                                    option("--user", arguments_.access.user) +
                                    option("--password-file", arguments_.access.password_file);
        const Remote* cluster = history_.cluster();
        return cluster != nullptr ? cluster->command("history", options)
                                  : arguments_.program + " history" + options;
    }

    std::string on_earlier_writes(const LastWrites& writes) const {
        const Revision last = writes.rows().back().write.revision;
        if (writes.rows().front().write.revision == last || !can_restore_before(last)) return "";
        return "To take back an earlier revision N: " + again("--revision N") + "\n";
    }

    std::string next_steps(const LastWrites& writes) const {
        const WriteRow& last = writes.rows().back();
        // A command would take a key that begins with a dash for an option.
        if (last.write.creates || last.write.is_in_gap || last.key.starts_with('-')) return "";
        const std::string key = key_as_word(last.key);
        const std::string shown =
            key + (revisions::is_kube_secret(last.key, "") ? " --show-secrets" : "");
        const auto before = [](Revision write) {
            return " --revision " + std::to_string(write.value - 1);
        };
        const Revision revision = last.write.revision;
        const std::string see =
            last.write.deletes
                ? ""
                : "To see the last change: " +
                      again(shown + " --diff " + std::to_string(revision.value)) + "\n";
        const std::string undo = to_undo(revision, " --key " + key);
        if (undo.empty())
            return see +
                   "To get the value before it: " + again(shown + before(revision) + " --raw") +
                   " > value\n";
        const std::string prefix = arguments_.prefix.value_or("");
        if (prefix.empty() || !last.write.deletes) return see + undo;
        const Revision began = writes.deletions_began();
        return to_take_back(began, revision, " --prefix " + key_as_word(prefix) + before(began));
    }

    Result<ValueAt> value_at(Revision revision) const {
        const auto value = backup::value_at(history_.sources(), *arguments_.key, revision);
        if (!value) return unusable(value.error());
        if (*value && !arguments_.shows_secrets &&
            revisions::is_kube_secret(*arguments_.key, (*value)->value))
            return failure_of(FailureCause::refusal,
                              "is a Secret; to print its value, add --show-secrets",
                              escaped_key(*arguments_.key));
        return *value;
    }

    nlohmann::json value_json(const ValueAt& value, Revision revision) const {
        using Json = nlohmann::json;
        return {{"key", escaped_key(*arguments_.key)},
                {"revision", revision.value},
                {"written_revision", value ? Json(value->written.value) : Json()},
                {"value_base64", value ? Json(to_base64(value->value)) : Json()}};
    }

    Result<void> print_value(Revision revision) const {
        const ValueAt value = QUORATE_TRY(value_at(revision));
        if (printed(arguments_.format, value_json(value, revision))) return {};
        if (!value)
            return bad_input("did not exist at revision " + std::to_string(revision.value) +
                                 "; to list its writes, leave out --revision",
                             escaped_key(*arguments_.key));
        if (arguments_.raw) {
            std::ostream bytes(unfiltered(std::cout));
            if (bytes << value->value << std::flush) return {};
            return unavailable("cannot be written", "standard output");
        }
        for (const std::string& line : lines_of_value(value->value))
            std::cout << line << "\n";
        std::cout << std::flush;
        return {};
    }

    Result<void> print_difference() const {
        const auto [from, to] = QUORATE_TRY(compared_revisions(*arguments_.difference));
        const ValueAt before = QUORATE_TRY(value_at(from));
        const ValueAt after = QUORATE_TRY(value_at(to));
        const std::string old_value = before ? before->value : "";
        const std::string new_value = after ? after->value : "";
        const std::string lines =
            render_difference(lines_of_value(old_value), lines_of_value(new_value));
        if (printed(arguments_.format, {{"from", value_json(before, from)},
                                        {"to", value_json(after, to)},
                                        {"difference", lines}}))
            return {};
        const auto title = [](const ValueAt& value, Revision revision) {
            return " revision " + std::to_string(revision.value) +
                   (value ? "\n" : ": the key does not exist\n");
        };
        std::cout << "---" << title(before, from) << "+++" << title(after, to) << lines;
        if (lines.empty() && before && after)
            std::cout << (old_value == new_value
                              ? "The values are equal.\n"
                              : "The values differ only in what --raw shows, such as spaces.\n");
        std::cout << std::flush;
        return {};
    }

    const HistoryArguments& arguments_;
    const OpenHistory& history_;
    Instant since_;
    std::vector<backup::HistoryGap> gaps_;
    backup::HistoryEnd end_;
    bool has_longer_keys_ = false;
};

Result<void> show_history(HistoryArguments arguments) {
    QUORATE_TRY(check_history_arguments(arguments));
    if (arguments.source.place.empty())
        QUORATE_TRY(default_to_distribution(arguments.locator->directory(), arguments.endpoint,
                                            arguments.access));
    const auto history = QUORATE_TRY(OpenHistory::open(arguments));
    return HistoryCommand(arguments, *history).run();
}

Verb add_history_verb(const Verb& program, const std::shared_ptr<HistoryArguments>& arguments) {
    const Verb verb =
        program.add_verb("history", "shows when keys were written, and their earlier values");
    verb.add_option("key", arguments->key, "key whose writes are listed; default: as --top");
    verb.add_option("--prefix", arguments->prefix, "instead of one key, all that begin with this")
        .excludes({"key"});
    verb.add_option(
        "--since",
        [arguments = arguments.get()](const std::string& time) {
            arguments->since = as_absolute(time);
        },
        "leave out writes before this time, such as 2d (ago) or 2026-12-22T14:03:00Z");
    verb.add_option("--limit", arguments->limit, "most rows to print")
        .in_range(1U, history_rows_max)
        .show_default();
    verb.add_flag("--top", arguments->top, "list the keys that are written most").excludes({"key"});
    verb.add_option("--revision", arguments->revision,
                    "print the key's value at this revision; without a key, the writes of this "
                    "revision and how to take them back")
        .excludes({"--since", "--top"});
    verb.add_flag("--raw", arguments->raw, "print that value byte for byte").needs("--revision");
    verb.add_option("--diff", arguments->difference,
                    "print what this revision changed in the key, or what differs in FROM..TO")
        .excludes({"--since", "--revision"});
    verb.add_flag("--show-secrets", arguments->shows_secrets,
                  "also print values of Kubernetes' Secrets");
    verb.add_option(
        "--from", arguments->source.place,
        "store or snapshot file, which needs no cluster; default: the cluster's backup");
    add_choice_options(verb, arguments->source);
    arguments->locator->add_options_beside_paths(verb);
    arguments->add_format(verb);
    verb.runs([arguments] { return show_history(*arguments); });
    return verb;
}

}  // namespace

void add_history(const Verb& program, NewLocator new_locator) {
    const auto arguments = std::make_shared<HistoryArguments>(new_locator);
    arguments->program = "kubectl quorate";
    add_history_verb(program, arguments);
}

void add_history_also_of_any_etcd(const Verb& program, NewLocator new_locator) {
    const auto arguments = std::make_shared<HistoryArguments>(new_locator);
    const Verb verb = add_history_verb(program, arguments);
    add_endpoint(verb, arguments->endpoint, arguments->access);
}

}  // namespace quorate::cli
