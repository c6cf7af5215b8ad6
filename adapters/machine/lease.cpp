#include "adapters/machine/lease.hpp"

#include <nlohmann/json.hpp>
#include <optional>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/machine/file_lock.hpp"

namespace quorate::machine {
namespace {

struct Content {
    std::optional<Ordinal> holder;
    Fence fence;
    Instant expires;
    std::string boot;
};

std::string boot_id() {
    const auto content = read_file("/proc/sys/kernel/random/boot_id");
    return content && *content ? (*content)->substr(0, 36) : std::string();
}

Result<Content> read(const std::filesystem::path& path) {
    auto text = QUORATE_TRY(read_file(path));
    Content content;
    if (!text) return content;
    const auto json = parse_json(*text);
    if (!json.is_object() || !json.value("fence", nlohmann::json()).is_number_unsigned())
        return refused("is not a valid lease file; stop all agents, then move it elsewhere", path);
    content.fence = Fence{json.at("fence").get<std::uint64_t>()};
    content.boot = text_field(json, "/boot");
    content.expires = Instant{number_field(json, "/expires_us")};
    const auto& holder = field(json, "/holder");
    if (holder.is_number_unsigned()) content.holder = Ordinal{holder.get<std::uint32_t>()};
    return content;
}

Result<void> write(const std::filesystem::path& path, const Content& content) {
    nlohmann::json json = {{"fence", content.fence.value},
                           {"expires_us", content.expires.us},
                           {"boot", content.boot},
                           {"holder", nullptr}};
    if (content.holder) json["holder"] = content.holder->value;
    return replace_file(path, json.dump() + "\n");
}

bool is_live(const Content& content) {
    return content.holder && content.boot == boot_id() && clock::since_boot() < content.expires;
}

std::filesystem::path lock_of(const std::filesystem::path& path) { return path.string() + ".lock"; }

}  // namespace

Result<Fence> Lease::acquire(Span ttl) const {
    auto lock = QUORATE_TRY(FileLock::wait(lock_of(path_)));
    auto content = QUORATE_TRY(read(path_));
    if (is_live(content) && content.holder != self_)
        return refused("is held by replica " + std::to_string(content.holder->value), path_);
    Content next{self_, Fence{content.fence.value + 1}, clock::since_boot() + ttl, boot_id()};
    QUORATE_TRY(write(path_, next));
    return next.fence;
}

Result<void> Lease::renew(Fence fence, Span ttl) const {
    auto lock = QUORATE_TRY(FileLock::wait(lock_of(path_)));
    auto content = QUORATE_TRY(read(path_));
    if (content.fence != fence || content.holder != self_)
        return refused("was taken by another agent", path_);
    content.expires = clock::since_boot() + ttl;
    content.boot = boot_id();
    return write(path_, content);
}

Result<void> Lease::release(Fence fence) const {
    auto lock = QUORATE_TRY(FileLock::wait(lock_of(path_)));
    auto content = QUORATE_TRY(read(path_));
    if (content.fence != fence || content.holder != self_) return {};
    content.holder.reset();
    return write(path_, content);
}

Result<bool> Lease::holds(Fence fence, Span margin) const {
    auto content = QUORATE_TRY(read(path_));
    return is_live(content) && content.holder == self_ && content.fence == fence &&
           clock::since_boot() + margin < content.expires;
}

Result<Fence> Lease::latest() const {
    auto content = QUORATE_TRY(read(path_));
    return content.fence;
}

Result<std::optional<Ordinal>> Lease::holder() const {
    auto content = QUORATE_TRY(read(path_));
    return is_live(content) ? content.holder : std::nullopt;
}

}  // namespace quorate::machine
