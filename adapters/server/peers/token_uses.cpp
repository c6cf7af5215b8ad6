#include "adapters/server/peers/token_uses.hpp"

#include <algorithm>
#include <sstream>

#include "adapters/base/sha256.hpp"

namespace quorate::servers {
namespace {

// This is no path, so no server makes a copy of the text.
constexpr const char* token_uses_name = "token:uses";
// Another server may have a clock that is behind, and still accept the token.
constexpr Span use_outlasts_token = hours(24);
constexpr std::size_t token_digest_digits = 16;

// One line of the text.
struct TokenUse {
    std::string token;  // a digest
    Instant token_ends;
    TokenUser user;  // id 0: the use is closed
};

std::vector<TokenUse> token_uses_in(const consensus::SharedFiles& files) {
    const auto file = std::ranges::find(files, token_uses_name, &consensus::SharedFile::name);
    std::istringstream text(file == files.end() ? "" : file->text);
    std::vector<TokenUse> uses;
    for (TokenUse use; text >> use.token >> use.token_ends.us >> use.user.name >>
                       use.user.address >> use.user.id.value;)
        uses.push_back(use);
    return uses;
}

consensus::SharedFiles with_token_uses(consensus::SharedFiles files,
                                       const std::vector<TokenUse>& uses) {
    std::string text;
    for (const TokenUse& use : uses)
        text += use.token + " " + std::to_string(use.token_ends.us) + " " + use.user.name + " " +
                use.user.address + " " + std::to_string(use.user.id.value) + "\n";
    std::erase_if(files, [](const auto& file) { return file.name == token_uses_name; });
    files.push_back({token_uses_name, text});
    std::ranges::sort(files, {}, &consensus::SharedFile::name);
    return files;
}

}  // namespace

Result<consensus::SharedFiles> with_token_use(const consensus::SharedState& state,
                                              const Token& token, const TokenUser& user,
                                              Instant now) {
    // The admission checks that the machine has the key of that server.
    if (token.machines == 0 || server_with_id(state, user.id)) return state.files;
    const std::string digest =
        hex_of(hmac_sha256(token.text, "use")).substr(0, token_digest_digits);
    std::vector<TokenUse> uses = token_uses_in(state.files);
    std::uint32_t count = 0;
    std::string names;
    for (TokenUse& use : uses) {
        if (use.token != digest) continue;
        if (use.user.id.value != 0 && use.user.name == user.name &&
            use.user.address == user.address) {
            use.user.id = user.id;
            return with_token_uses(state.files, uses);
        }
        names += (count++ == 0 ? "" : ", ") + use.user.name + " at " + use.user.address;
    }
    if (count >= token.machines)
        return refused(
            "the token is used up, by " + names + "; run quorate token create on any server", "");
    std::erase_if(uses,
                  [&](const TokenUse& use) { return use.token_ends + use_outlasts_token < now; });
    uses.push_back({digest, token.ends, user});
    return with_token_uses(state.files, uses);
}

std::optional<consensus::SharedFiles> with_closed_token_use(const consensus::SharedState& state,
                                                            consensus::ServerId id) {
    const auto listed = server_with_id(state, id);
    if (!listed) return std::nullopt;
    // The machine may have begun with one token, and finished with another.
    const std::string& name = state.servers.find(listed->replica)->name;
    std::vector<TokenUse> uses = token_uses_in(state.files);
    const auto is_own = [&](const TokenUse& use) { return use.user.id == id; };
    if (std::ranges::none_of(uses, is_own)) return std::nullopt;
    for (TokenUse& use : uses)
        if (use.user.name == name) use.user.id = {};
    return with_token_uses(state.files, uses);
}

}  // namespace quorate::servers
