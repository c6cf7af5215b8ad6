// quorate answer: answers the questions on its standard input for one replica
// (adapters/questions/line.hpp). kubectl quorate runs it in a pod, and a server behind its door.
#include <iostream>

#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/pod.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct AnswerArguments {
    std::string dir;
    std::uint32_t replica = 0;
};

// A pod is not known by the files of its agent, as for other verbs: that may never have started.
questions::ReplicaFiles files_to_answer_from(const AnswerArguments& arguments) {
    const Ordinal replica{arguments.replica};
    if (arguments.dir.empty())
        return PodRemote(machine::Layout(kube::pod_run_dir)).files_of(replica);
    return ServerRemote(home_at(arguments.dir)).files_of(replica);
}

}  // namespace

void add_answer(const Verb& program) {
    auto arguments = std::make_shared<AnswerArguments>();
    const Verb verb =
        program.add_verb("answer", "answers the questions of another machine about a replica");
    verb.add_option("--dir", arguments->dir, "directory of the cluster; default: this is a pod");
    verb.add_option("--replica", arguments->replica, "the replica that is asked")
        .in_range(0U, limits::replicas_max - 1)
        .required();
    verb.runs([arguments] {
        questions::Answerer answerer(files_to_answer_from(*arguments));
        std::ostream replies(unfiltered(std::cout));
        return answer_all(answerer, std::cin, replies);
    });
}

}  // namespace quorate::cli
