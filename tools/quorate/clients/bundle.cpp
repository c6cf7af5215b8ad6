#include "tools/quorate/clients/bundle.hpp"

#include <cstdio>

#include "adapters/base/files.hpp"
#include "adapters/pki/pki.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t tar_block = 512;
constexpr std::size_t tar_group_max = 31;

// The format is ustar, of POSIX's pax(1). A name that ends with a slash is a directory.
std::string tar_entry(const std::string& name, const std::string& group, Instant changed,
                      const std::string& bytes) {
    std::string header(tar_block, '\0');
    const auto text = [&](std::size_t at, const std::string& value) {
        header.replace(at, value.size(), value);
    };
    const auto octal = [&](std::size_t at, int digits, unsigned long long value) {
        std::snprintf(&header[at], static_cast<std::size_t>(digits) + 1, "%0*llo", digits, value);
    };
    const bool is_directory = name.ends_with('/');
    text(0, name);
    octal(100, 7, (is_directory ? 0750U : 0640U) & (group.empty() ? 0700U : 0777U));
    octal(108, 7, 0);  // the ids count only where the names below are unknown
    octal(116, 7, 0);
    octal(124, 11, bytes.size());
    octal(136, 11, static_cast<unsigned long long>(changed.us / seconds(1).us));
    text(148, "        ");  // the checksum, while it is computed
    text(156, is_directory ? "5" : "0");
    text(257, "ustar");
    text(263, "00");
    text(265, "root");
    text(297, group.empty() ? "root" : group);
    unsigned sum = 0;
    for (const char byte : header)
        sum += static_cast<unsigned char>(byte);
    octal(148, 6, sum);
    return header + bytes + std::string((tar_block - bytes.size() % tar_block) % tar_block, '\0');
}

}  // namespace

Result<std::string> bundle_of(const std::filesystem::path& source, const std::string& folder,
                              const std::string& group) {
    if (group.size() > tar_group_max) return refused("is too long for an archive", "--group");
    // The same files give the same archive, so a tool that copies it finds no change.
    const Instant changed = QUORATE_TRY(pki::validity_of(source / "tls.crt")).begin;
    std::string archive = tar_entry(folder + "/", group, changed, "");
    for (const char* name : {"ca.crt", "tls.crt", "tls.key"}) {
        const auto bytes = QUORATE_TRY(read_file(source / name));
        if (!bytes) return refused("is missing; repeat the command", source / name);
        archive += tar_entry(folder + "/" + name, group, changed, *bytes);
    }
    return archive + std::string(2 * tar_block, '\0');
}

}  // namespace quorate::cli
