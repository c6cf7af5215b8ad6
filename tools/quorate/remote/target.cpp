#include "tools/quorate/remote/target.hpp"

#include <iostream>

#include "adapters/json/text.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/words.hpp"

namespace quorate::cli {

void TargetArguments::add_replica(const Verb& verb, const std::string& help) {
    verb.add_option("--replica", replica, help).in_range(0U, limits::replicas_max - 1);
}

void TargetArguments::add_format(const Verb& verb, Formats formats) {
    locator->add_format(verb, format, formats);
}

Result<std::unique_ptr<Remote>> find_remote(const TargetArguments& arguments, Needs needs) {
    auto target = QUORATE_TRY(arguments.locator->find());
    if (needs == Needs::agents) QUORATE_TRY(target->check_running());
    if (!arguments.replica || !chosen_replicas(*target, arguments).empty()) return target;
    return bad_input("--replica: " + target->name() + " has no replica " +
                     std::to_string(*arguments.replica) +
                     (target->reaches_all_replicas() ? "" : "; use kubectl quorate"));
}

std::vector<Replica> chosen_replicas(const Remote& target, const TargetArguments& arguments) {
    std::vector<Replica> replicas = target.replicas();
    if (const auto& only = arguments.replica)
        std::erase_if(replicas, [&](const Replica& one) { return one.ordinal.value != *only; });
    return replicas;
}

std::filesystem::path workplace_of(const Remote& target) {
    std::error_code error;  // the first use names the cause
    return target.own_folder().value_or(std::filesystem::temp_directory_path(error));
}

bool printed(const OutputFormat& format, const nlohmann::json& json) {
    if (format.name == "json")
        std::cout << json_lines(json) << std::endl;
    else if (format.name == "yaml")
        std::cout << kubectl::as_yaml(json) << std::flush;
    else
        return false;
    return true;
}

}  // namespace quorate::cli
