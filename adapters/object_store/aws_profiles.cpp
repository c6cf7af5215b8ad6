#include "adapters/object_store/aws_profiles.hpp"

#include <algorithm>
#include <cstddef>
#include <ranges>

namespace quorate::store {
namespace {

constexpr std::string_view profile_blanks = " \t\r\f\v";
constexpr const char* inherited_section = "DEFAULT";

std::string_view without_blanks_around(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(profile_blanks), text.size()));
    return text.substr(0, text.find_last_not_of(profile_blanks) + 1);
}

class ProfileReader {
  public:
    // Returns what is wrong with the line; empty: nothing.
    std::string_view add(std::string_view line) {
        const std::string_view content = without_blanks_around(line);
        if (content.empty() || content.starts_with('#') || content.starts_with(';')) return "";
        const std::size_t indent = line.find_first_not_of(profile_blanks);
        if (value_ != nullptr && indent > indent_) {
            value_->append("\n").append(content);
            return "";
        }
        indent_ = indent;
        const std::size_t bracket = content.rfind(']');
        if (content.starts_with('[') && bracket != std::string_view::npos && bracket > 1)
            return begin_profile(std::string(content.substr(1, bracket - 1)));
        return add_setting(content);
    }

    std::map<std::string, AwsProfile> profiles() const {
        auto all = profiles_;
        if (const auto inherited = all.extract(inherited_section))
            for (AwsProfile& profile : all | std::views::values)
                profile.insert(inherited.mapped().begin(), inherited.mapped().end());
        return all;
    }

  private:
    std::string_view begin_profile(const std::string& name) {
        const auto [profile, is_new] = profiles_.try_emplace(name);
        profile_ = &profile->second;
        value_ = nullptr;
        return is_new || name == inherited_section ? "" : "repeats a profile; delete one of them";
    }

    std::string_view add_setting(std::string_view content) {
        if (profile_ == nullptr) return "is in no profile; put [default] above it";
        const std::size_t delimiter = content.find_first_of("=:");
        if (delimiter == 0 || delimiter == std::string_view::npos)
            return "is neither [profile] nor name = value; correct it";
        std::string name(without_blanks_around(content.substr(0, delimiter)));
        for (char& c : name)
            if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
        const auto [setting, is_new] =
            profile_->try_emplace(name, without_blanks_around(content.substr(delimiter + 1)));
        value_ = &setting->second;
        return is_new ? "" : "repeats a name of its profile; delete one of them";
    }

    std::map<std::string, AwsProfile> profiles_;
    AwsProfile* profile_ = nullptr;
    std::string* value_ = nullptr;  // the last one, which lines with a deeper indent continue
    std::size_t indent_ = 0;        // of the line where that value began
};

}  // namespace

Result<std::map<std::string, AwsProfile>> parse_aws_profiles(std::string_view text,
                                                             const std::string& file) {
    ProfileReader reader;
    std::size_t number = 0;
    for (const auto line : std::views::split(text, '\n')) {
        ++number;
        if (const std::string_view wrong = reader.add(std::string_view(line)); !wrong.empty())
            return refused("line " + std::to_string(number) + " " + std::string(wrong), file);
    }
    return reader.profiles();
}

}  // namespace quorate::store
