#include "tools/quorate/remote/target.hpp"

#include <iostream>

#include "adapters/json/text.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/kubectl_words.hpp"

namespace quorate::cli {

Option TargetArguments::add_replica(const Verb& verb, const std::string& help) {
    return verb.add_option("--replica", replica, help);
}

void TargetArguments::add_format(const Verb& verb, Formats formats) {
    locator->add_format(verb, format, formats);
}

Result<std::unique_ptr<Remote>> find_remote(const TargetArguments& arguments, Needs needs) {
    auto target = QUORATE_TRY(arguments.locator->find());
    if (needs == Needs::agents) QUORATE_TRY(target->check_running());
    if (!arguments.replica || !chosen_replicas(*target, arguments).empty()) return target;
    std::string step = target->how_to_reach_others();
    if (step.empty() && !target->replicas().empty())
        step = "it has " + words_for(target->replicas());
    return bad_input("--replica: " + target->name() + " has no replica " + *arguments.replica +
                     (step.empty() ? "" : "; " + step));
}

// Next steps name a replica by its number, so a server whose name is a number comes second.
std::vector<Replica> chosen_replicas(const Remote& target, const TargetArguments& arguments) {
    std::vector<Replica> replicas = target.replicas();
    if (!arguments.replica) return replicas;
    for (const Replica& one : replicas)
        if (std::to_string(one.ordinal.value) == *arguments.replica) return {one};
    // Under `quorate up`, status lists server 2 by the name of its member and directory, server-2.
    std::erase_if(replicas, [&](const Replica& one) {
        const bool is_number = one.host == std::to_string(one.ordinal.value);
        return one.host != *arguments.replica &&
               !(is_number && "server-" + one.host == *arguments.replica);
    });
    return replicas;
}

void name_pods(const std::string& statefulset) { use_replica_names(names_of_pods(statefulset)); }

ReplicaNames names_of_pods(const std::string& statefulset) {
    ReplicaNames all{"pod", {}};
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        all.names[replica] = statefulset + "-" + std::to_string(replica.value);
    return all;
}

std::string word_for_replica(const Replica& replica) {
    return replica.host.empty() ? std::to_string(replica.ordinal.value) : replica.host;
}

std::string words_for(const std::vector<Replica>& replicas) {
    std::string text;
    for (const Replica& one : replicas)
        text += (text.empty() ? "" : ", ") + word_for_replica(one);
    return text;
}

std::unexpected<Failure> failure_on(const Replica& replica, Failure failure) {
    const bool names_more = !failure.where.empty() && failure.where != replica.name;
    failure.where = replica.name + (names_more ? ": " + failure.where : "");
    return std::unexpected(std::move(failure));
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
