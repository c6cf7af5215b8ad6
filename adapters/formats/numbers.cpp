#include "adapters/formats/numbers.hpp"

#include <charconv>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"

namespace quorate::formats {

Result<void> refuse_newer(const Format& format, std::optional<std::uint64_t> found,
                          const std::string& where) {
    if (!found || *found <= format.number) return {};
    return failure_of(FailureCause::input,
                      "has format " + std::to_string(*found) + " of " + format.of +
                          ", and this Quorate knows none after " + std::to_string(format.number) +
                          "; install the newer Quorate that wrote it",
                      where);
}

std::optional<std::uint64_t> number_in_file(const std::filesystem::path& file) {
    const std::string text = read_file(file).value_or(std::nullopt).value_or("");
    std::uint64_t number = 0;
    const char* const end = text.data() + text.size();
    const auto [rest, error] = std::from_chars(text.data(), end, number);
    if (error != std::errc() || number == 0 || (rest != end && *rest != '\n')) return std::nullopt;
    return number;
}

std::optional<std::uint64_t> number_in_json(const nlohmann::json& json) {
    const auto found = json.find("format");
    if (found == json.end() || !found->is_number_unsigned()) return std::nullopt;
    return found->get<std::uint64_t>();
}

Result<void> write_number(const std::filesystem::path& file, std::uint64_t number) {
    if (number_in_file(file) == number) return {};
    return replace_file(file, std::to_string(number) + "\n");
}

nlohmann::json with_number(nlohmann::json object, const Format& format) {
    object["format"] = format.number;
    return object;
}

}  // namespace quorate::formats
