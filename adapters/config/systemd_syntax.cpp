#include "adapters/config/systemd_syntax.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <sstream>

#include "adapters/base/files.hpp"
#include "adapters/base/typed_text.hpp"

namespace quorate::agent {
namespace {

std::string without_margins(const std::string& text) {
    const std::size_t begin = text.find_first_not_of(" \t\r");
    if (begin == std::string::npos) return {};
    return text.substr(begin, text.find_last_not_of(" \t\r") + 1 - begin);
}

bool is_comment(const std::string& line) { return line.starts_with('#') || line.starts_with(';'); }

bool ends_line(char letter) { return letter == '\n' || letter == '\r'; }

// After the opening quote. In double quotes, a backslash escapes only what it does in a shell.
std::string read_quoted(std::istream& in, char quote) {
    std::string value;
    for (char letter = 0; in.get(letter) && letter != quote;) {
        if (letter == '\\' && quote == '"' && in.get(letter)) {
            if (letter == '\n') continue;
            if (!std::string_view("\"\\`$").contains(letter)) value += '\\';
        }
        value += letter;
    }
    return value;
}

// Quoted parts come first, and blanks between them do not count. In the rest of the line, a quote
// is a character like any other (systemd src/basic/env-file.c parse_env_file_internal).
std::string read_variable_value(std::istream& in) {
    std::string value;
    std::size_t without_blanks = 0;
    bool is_in_rest = false;
    for (char letter = 0; in.get(letter) && !ends_line(letter);) {
        if (letter == ' ' || letter == '\t') {
            if (is_in_rest) value += letter;
            continue;
        }
        if (!is_in_rest && (letter == '"' || letter == '\'')) {
            value += read_quoted(in, letter);
        } else {
            is_in_rest = true;
            if (letter != '\\' || (in.get(letter) && !ends_line(letter))) value += letter;
        }
        without_blanks = value.size();
    }
    return value.substr(0, without_blanks);
}

// systemd passes on no other variables, and so ignores "export A=b".
bool is_variable_name(const std::string& name) {
    const auto is_part = [](unsigned char letter) {
        return std::isalnum(letter) != 0 || letter == '_';
    };
    return !name.empty() && std::ranges::all_of(name, is_part) && (name[0] < '0' || name[0] > '9');
}

// A backslash that is itself escaped continues no line.
bool is_continued(const std::string& line) {
    return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

}  // namespace

Assignments assignments_in(const std::string& text) {
    Assignments found;
    // The last line may be a continued one.
    std::istringstream lines(std::string(without_byte_order_mark(text)) + "\n\n");
    bool is_ignored = false;
    for (std::string line, whole; std::getline(lines, line);) {
        line = without_margins(line);
        if (is_comment(line)) continue;
        whole += line;
        if (is_continued(whole)) {
            whole.back() = ' ';
            continue;
        }
        // Such sections are for other programs (systemd.unit(5)).
        if (whole.starts_with('[')) is_ignored = whole.starts_with("[X-");
        if (const std::size_t equals = whole.find('='); equals != whole.npos && !is_ignored)
            found.emplace_back(without_margins(whole.substr(0, equals)),
                               without_margins(whole.substr(equals + 1)));
        whole.clear();
    }
    return found;
}

Assignments assignments_of_unit(const std::vector<std::filesystem::path>& folders,
                                const std::string& unit) {
    std::map<std::string, std::filesystem::path> files;
    for (const std::filesystem::path& folder : folders) {
        if (present(folder / unit)) files.emplace("", folder / unit);
        const std::filesystem::path drop_ins = folder / (unit + ".d");
        for (const std::string& name : names_in(drop_ins).value_or(std::vector<std::string>()))
            if (name.ends_with(".conf")) files.emplace(name, drop_ins / name);
    }
    Assignments all;
    for (const auto& [name, file] : files)
        std::ranges::move(assignments_in(read_file(file).value_or(std::nullopt).value_or("")),
                          std::back_inserter(all));
    return all;
}

Assignments variables_in(const std::string& text) {
    Assignments found;
    std::istringstream in(text);
    std::string name;
    for (char letter = 0; in.get(letter);) {
        const bool assigns = letter == '=' && !is_comment(without_margins(name));
        if (assigns) found.emplace_back(without_margins(name), read_variable_value(in));
        if (assigns || ends_line(letter))
            name.clear();
        else
            name += letter;
    }
    std::erase_if(found, [](const auto& one) { return !is_variable_name(one.first); });
    return found;
}

}  // namespace quorate::agent
