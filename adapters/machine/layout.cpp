#include "adapters/machine/layout.hpp"

namespace quorate::machine {

bool Layout::sockets_fit() const {
    const std::filesystem::path inside = running(Ordinal{0}, "agent", ".sock");
    if (inside.string().size() > socket_path_max) return false;
    // A command may come through a short symlink to a server that was started with the long path.
    std::error_code none;
    return !std::filesystem::is_symlink(sockets(), none) ||
           std::filesystem::weakly_canonical(inside, none).string().size() <= socket_path_max;
}

std::filesystem::path Layout::socket(Ordinal ordinal) const {
    const std::filesystem::path inside = running(ordinal, "agent", ".sock");
    if (sockets_fit()) return inside;
    std::error_code none;
    const std::filesystem::path outside = std::filesystem::read_symlink(sockets(), none);
    return outside.empty() ? inside : outside / inside.filename();
}

}  // namespace quorate::machine
