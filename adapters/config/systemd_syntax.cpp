#include "adapters/config/systemd_syntax.hpp"

#include <algorithm>
#include <map>
#include <sstream>

#include "adapters/base/files.hpp"

namespace quorate::agent {
namespace {

std::string without_margins(const std::string& text) {
    const std::size_t begin = text.find_first_not_of(" \t\r");
    if (begin == std::string::npos) return {};
    return text.substr(begin, text.find_last_not_of(" \t\r") + 1 - begin);
}

bool is_comment(const std::string& line) { return line.starts_with('#') || line.starts_with(';'); }

// Reads up to the end of a line that is neither quoted nor continued.
std::string read_variable_value(std::istream& in) {
    std::string value;
    char quote = 0;
    for (char letter = 0; in.get(letter) && (letter != '\n' || quote != 0);) {
        if (letter == '\\' && quote != '\'' && in.get(letter)) {
            if (quote != 0 && std::string_view("\"\\`$\n").find(letter) == std::string_view::npos)
                value += '\\';
            if (letter != '\n') value += letter;
        } else if (letter == quote) {
            quote = 0;
        } else if (quote == 0 && (letter == '"' || letter == '\'') &&
                   without_margins(value).empty()) {
            quote = letter;
        } else {
            value += letter;
        }
    }
    return without_margins(value);
}

}  // namespace

Assignments assignments_in(const std::string& text) {
    Assignments found;
    std::istringstream lines(text);
    for (std::string line, whole; std::getline(lines, line);) {
        line = without_margins(line);
        if (is_comment(line)) continue;
        whole += line;
        if (whole.ends_with('\\')) {
            whole.back() = ' ';
            continue;
        }
        if (const std::size_t equals = whole.find('='); equals != whole.npos)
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
        if (assigns || letter == '\n')
            name.clear();
        else
            name += letter;
    }
    return found;
}

}  // namespace quorate::agent
