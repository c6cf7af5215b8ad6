#include "adapters/machine/desired.hpp"

#include "adapters/base/files.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "core/base/limits.hpp"

template <>
struct quorate::JsonFields<quorate::Desired> {
    static void of(auto& field, auto& x) {
        field("replicas", x.replicas);
        field("policy", x.policy);
        field("vacant", x.vacant, may_be_missing);
    }
};

namespace quorate::machine {

Result<std::optional<Desired>> read_desired(const std::filesystem::path& path) {
    const std::string step = "restart this server, which writes the file again";
    const auto text = QUORATE_TRY(read_file(path));
    if (!text) return std::optional<Desired>();
    const auto desired = QUORATE_TRY(decoded_strictly<Desired>(parse_json(*text), path, step));
    if (desired.replicas > limits::replicas_max || desired.vacant >> desired.replicas != 0)
        return refused("is damaged: it names replicas that cannot exist; " + step, path);
    return std::optional(desired);
}

Result<void> write_desired(const std::filesystem::path& path, const Desired& desired) {
    return replace_file(path, encoded(desired).dump() + "\n");
}

}  // namespace quorate::machine
