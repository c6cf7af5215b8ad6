#include "tools/quorate/history/value_text.hpp"

#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <span>

#include "adapters/base/sha256.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "tools/quorate/print/key_text.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t lines_around_difference = 3;
// Of the table that finds the common lines, with two bytes each. Beyond that, all lines between the
// common beginning and the common end count as changed.
constexpr std::size_t difference_cells_max = 16 << 20;

std::string readable_text_of(std::string_view value) {
    constexpr std::string_view protobuf_magic{"k8s\0", 4};
    google::protobuf::UnknownFieldSet fields;
    if (std::string text;
        value.starts_with(protobuf_magic) &&
        fields.ParseFromString(std::string(value.substr(protobuf_magic.size()))) &&
        google::protobuf::TextFormat::PrintUnknownFieldsToString(fields, &text))
        return text;
    if (value.starts_with('{') || value.starts_with('['))
        if (const auto json = parse_json(value); !json.is_discarded()) return json_lines(json);
    return std::string(value);
}

using ValueLines = std::span<const std::string>;

// Each line after " ", "-" or "+", by the longest common subsequence.
void append_marked(std::vector<std::string>& marked, ValueLines before, ValueLines after) {
    const std::size_t width = after.size() + 1;
    const bool compares = (before.size() + 1) * width <= difference_cells_max;
    std::vector<std::uint16_t> common(compares ? (before.size() + 1) * width : 0);
    for (std::size_t b = before.size(); compares && b-- > 0;)
        for (std::size_t a = after.size(); a-- > 0;)
            common[b * width + a] =
                before[b] == after[a]
                    ? static_cast<std::uint16_t>(common[(b + 1) * width + a + 1] + 1)
                    : std::max(common[(b + 1) * width + a], common[b * width + a + 1]);
    for (std::size_t b = 0, a = 0; b < before.size() || a < after.size();) {
        const bool has_both = compares && b < before.size() && a < after.size();
        if (has_both && before[b] == after[a]) {
            marked.push_back(" " + before[b++]);
            ++a;
        } else if (has_both ? common[(b + 1) * width + a] >= common[b * width + a + 1]
                            : b < before.size()) {
            marked.push_back("-" + before[b++]);
        } else {
            marked.push_back("+" + after[a++]);
        }
    }
}

std::vector<std::string> marked_lines(ValueLines before, ValueLines after) {
    std::vector<std::string> marked;
    for (; !before.empty() && !after.empty() && before[0] == after[0]; after = after.subspan(1)) {
        marked.push_back(" " + before[0]);
        before = before.subspan(1);
    }
    std::size_t same_end = 0;
    while (same_end < std::min(before.size(), after.size()) &&
           before[before.size() - 1 - same_end] == after[after.size() - 1 - same_end])
        ++same_end;
    append_marked(marked, before.first(before.size() - same_end),
                  after.first(after.size() - same_end));
    for (const std::string& line : before.last(same_end))
        marked.push_back(" " + line);
    return marked;
}

}  // namespace

std::vector<std::string> lines_of_value(std::string_view value) {
    std::string text = readable_text_of(value);
    if (text.ends_with('\n')) text.pop_back();
    std::vector<std::string> lines;
    for (const auto line : text | std::views::split('\n'))
        lines.push_back(without_control_characters({line.begin(), line.end()}));
    return lines;
}

std::string render_difference(const std::vector<std::string>& before,
                              const std::vector<std::string>& after) {
    const std::vector<std::string> marked = marked_lines(before, after);
    std::string text;
    std::size_t shown = 0;  // the lines before this one are printed or left out
    for (std::size_t i = 0; i < marked.size(); ++i) {
        if (marked[i].starts_with(' ')) continue;
        const std::size_t from = std::max(shown, i - std::min(i, lines_around_difference));
        if (from > shown) text += "...\n";
        for (shown = from; shown < std::min(marked.size(), i + 1 + lines_around_difference);
             ++shown)
            text += marked[shown] + "\n";
    }
    return text.empty() || shown == marked.size() ? text : text + "...\n";
}

}  // namespace quorate::cli
