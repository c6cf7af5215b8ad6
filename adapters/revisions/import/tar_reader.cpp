#include "adapters/revisions/import/tar_reader.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>

namespace quorate::revisions {
namespace {

constexpr std::size_t tar_block = 512;
constexpr std::size_t tar_text_max = 1 << 20;  // of a name or of attributes
constexpr const char* of_tar = "tar";

struct Field {
    std::size_t at;
    std::size_t size;
};
constexpr Field name_field{0, 100};
constexpr Field size_field{124, 12};
constexpr Field sum_field{148, 8};
constexpr std::size_t type_at = 156;
constexpr Field magic_field{257, 6};
constexpr Field prefix_field{345, 155};

std::string_view bytes_of(std::string_view header, Field field) {
    return header.substr(field.at, field.size);
}
std::string_view text_of(std::string_view header, Field field) {
    const std::string_view bytes = bytes_of(header, field);
    return bytes.substr(0, bytes.find('\0'));
}

std::optional<std::uint64_t> number_in(std::string_view text, int base) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    if (error != std::errc()) return std::nullopt;
    return number;
}

// In octal digits; GNU tar writes one that needs more of them in binary, with the first bit set.
std::optional<std::uint64_t> number_of(std::string_view header, Field field) {
    const std::string_view bytes = bytes_of(header, field);
    if ((static_cast<unsigned char>(bytes.front()) & 0x80) == 0) return number_in(bytes, 8);
    std::uint64_t number = 0;
    for (const char byte : bytes.substr(bytes.size() - 8))
        number = number << 8 | static_cast<unsigned char>(byte);
    return number;
}

bool is_whole(std::string_view header) {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < header.size(); ++i) {
        const bool in_sum = i >= sum_field.at && i < sum_field.at + sum_field.size;
        sum += in_sum ? std::uint64_t{' '} : static_cast<unsigned char>(header[i]);
    }
    return number_of(header, sum_field) == sum;
}

std::string name_of(std::string_view header) {
    const std::string name(text_of(header, name_field));
    const bool is_posix = bytes_of(header, magic_field) == std::string_view("ustar\0", 6);
    const std::string_view prefix = is_posix ? text_of(header, prefix_field) : std::string_view();
    return prefix.empty() ? name : std::string(prefix) + "/" + name;
}

// Value of an attribute; each is a line "LENGTH KEY=VALUE\n", and LENGTH counts the whole line.
std::optional<std::string_view> attribute(std::string_view lines, std::string_view key) {
    std::optional<std::string_view> found;
    while (!lines.empty()) {
        const auto length = number_in(lines, 10);
        const std::size_t space = lines.find(' ');
        if (!length || *length > lines.size() || space + 2 > *length) return std::nullopt;
        const std::string_view pair = lines.substr(space + 1, *length - space - 2);
        if (pair.starts_with(key) && pair.substr(key.size()).starts_with('='))
            found = pair.substr(key.size() + 1);
        lines.remove_prefix(*length);
    }
    return found;
}

}  // namespace

Result<void> TarReader::write(std::string_view bytes) {
    while (!bytes.empty() && !ended_) {
        std::size_t taken = 0;
        if (left_ > 0) {
            taken = std::min<std::uint64_t>(left_, bytes.size());
            left_ -= taken;
            QUORATE_TRY(take(bytes.substr(0, taken)));
            if (left_ == 0) QUORATE_TRY(end_entry());
        } else if (padding_ > 0) {
            taken = std::min<std::uint64_t>(padding_, bytes.size());
            padding_ -= taken;
        } else {
            taken = std::min(tar_block - header_.size(), bytes.size());
            header_ += bytes.substr(0, taken);
            if (header_.size() == tar_block) QUORATE_TRY(begin_entry());
        }
        bytes.remove_prefix(taken);
    }
    return {};
}

Result<void> TarReader::finish() const {
    if (!ended_) return refused("the archive is truncated", of_tar);
    return {};
}

Result<void> TarReader::begin_entry() {
    const std::string header = std::exchange(header_, {});
    if (header.find_first_not_of('\0') == std::string::npos) {
        ended_ = true;
        return {};
    }
    const auto size = number_of(header, size_field);
    if (!size || !is_whole(header)) return refused("an archive entry is damaged", of_tar);
    const char type = header[type_at];
    // Skipped, it could be the log of a database.
    if (type == 'S')
        return failure_of(FailureCause::input,
                          "is a tar archive with a sparse file; unpack all of it first");
    kind_ = type == '0' || type == '\0' ? Kind::file
            : type == 'L'               ? Kind::long_name
            : type == 'x'               ? Kind::attributes
                                        : Kind::ignored;
    left_ = *size;
    if (kind_ == Kind::file) {
        if (next_size_ != 0) left_ = std::exchange(next_size_, 0);
        const std::string name = std::exchange(next_name_, {});
        QUORATE_TRY(see_.begin(name.empty() ? name_of(header) : name));
    }
    padding_ = (tar_block - left_ % tar_block) % tar_block;
    return left_ == 0 ? end_entry() : Result<void>();
}

Result<void> TarReader::take(std::string_view content) {
    if (kind_ == Kind::file) return see_.content(content);
    if (kind_ == Kind::ignored) return {};
    if (text_.size() + content.size() > tar_text_max)
        return refused("an archive entry has a name that is too long", of_tar);
    text_ += content;
    return {};
}

Result<void> TarReader::end_entry() {
    if (kind_ == Kind::file) return see_.end();
    const std::string text = std::exchange(text_, {});
    if (kind_ == Kind::long_name) next_name_ = text.substr(0, text.find('\0'));
    if (kind_ == Kind::attributes) {
        if (const auto path = attribute(text, "path")) next_name_ = *path;
        next_size_ = number_in(attribute(text, "size").value_or("0"), 10).value_or(0);
    }
    return {};
}

}  // namespace quorate::revisions
