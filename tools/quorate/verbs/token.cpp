// quorate token: prints a short-lived token with which a machine joins, or replaces the long-lived
// one from which those are derived (adapters/server/peers/token.hpp).
#include <utility>

#include "adapters/base/secret_file.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/server/start.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr Span token_life_max = hours(24) * 365;

struct TokenArguments {
    std::string dir = default_dir();
    Duration ttl = "1h";
    std::uint32_t machines = 1;
    std::string file;
};

Result<void> must_have_token(const machine::Layout& layout) {
    QUORATE_TRY(must_be_home(layout));
    return must_be_a_server(layout);
}

Result<Outcome> create_token(const TokenArguments& arguments) {
    if (arguments.ttl < seconds(1) || arguments.ttl > token_life_max)
        return bad_input("--ttl: " + arguments.ttl.text + " is not from 1s to 365d");
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_have_token(layout));
    const auto token = QUORATE_TRY(print_invitation(layout, {arguments.ttl, arguments.machines}));
    return changed()
        .with("token", token.text)
        .with("expires", utc_text(token.ends))
        .with("machines", arguments.machines);
}

Result<servers::Token> next_token(const TokenArguments& arguments, const machine::Layout& layout) {
    QUORATE_TRY(must_have_token(layout));
    if (arguments.file.empty()) return servers::new_token(cluster_name(layout));
    const std::string text = QUORATE_TRY(read_password(arguments.file));
    const servers::Token token = QUORATE_TRY(servers::parse_token(text, arguments.file));
    if (token.ends == Instant{}) return token;
    return refused("is a short-lived token; choose any other text, or leave the option out",
                   arguments.file);
}

Result<Outcome> rotate_token(const TokenArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    const auto token = QUORATE_TRY(as_input(next_token(arguments, layout)));
    const ServerRemote target(layout);
    bool is_new = false;
    QUORATE_TRY(from_cluster(target.change_config([&](machine::SharedConfig& config, const auto&) {
        is_new |= std::exchange(config.token, token.text) != token.text;
        return Result<void>();
    })));
    if (!is_new) return unchanged("the servers have this token already");
    return changed("the new token is in " + layout.token().string() +
                   " on every server; no earlier token admits a machine any more");
}

}  // namespace

void add_token(const Verb& program) {
    auto arguments = std::make_shared<TokenArguments>();
    const Verb verb = program.add_verb("token", "manages the tokens with which servers join");
    const Verb create =
        verb.add_verb("create", "prints a command with a short-lived token, for a new server");
    create.add_option("--ttl", arguments->ttl, "how long the token is valid").show_default();
    create.add_option("--machines", arguments->machines, "how many machines the token admits")
        .in_range(1U, servers::token_machines_max)
        .show_default();
    runs_change(create, [arguments] { return create_token(*arguments); });
    const Verb rotate = verb.add_verb("rotate", "replaces the long-lived token on all servers");
    rotate.add_option("--token-file", arguments->file, "file with the new one; default: random");
    runs_change(rotate, [arguments] { return rotate_token(*arguments); });
    for (const Verb& one : {create, rotate})
        one.add_option("--dir", arguments->dir, "directory of this server").show_default();
}

}  // namespace quorate::cli
