// quorate control-plane: runs a control plane in a container of its own, beside the agent's. The
// chart starts both halves. The agent runs `request` as its control plane; `serve` is the first
// process of the other container and runs the real one.
#include <signal.h>
#include <unistd.h>

#include <cstdlib>

#include "adapters/base/environment.hpp"
#include "adapters/places/pod/control_plane.hpp"
#include "adapters/process/init.hpp"
#include "adapters/process/relay.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ControlPlaneArguments {
    std::string dir;
    std::vector<std::string> command;
};

// Ends with the same status or signal as the control plane, and the agent logs it.
Result<int> request_control_plane(const std::string& dir) {
    process::RequestSpec spec;
    spec.dir = dir;
    for (const char* name : {"QUORATE_ETCD_CA", "QUORATE_ETCD_CERT", "QUORATE_ETCD_KEY"}) {
        const char* file = std::getenv(name);
        if (file == nullptr)
            return bad_input(std::string(name) +
                             ": is not set; quorate run starts this program and sets it");
        spec.files.emplace_back(file);
    }
    const auto ended = QUORATE_TRY(process::request(spec));
    if (ended.signal == 0) return ended.status;
    ::signal(ended.signal, SIG_DFL);
    ::raise(ended.signal);
    return already_printed(FailureCause::other);
}

Result<int> serve_control_plane(const ControlPlaneArguments& arguments) {
    const auto program = QUORATE_TRY(as_input(pod::program_in_image(arguments.command.front())));
    process::ServeSpec spec;
    spec.dir = arguments.dir;
    spec.program = program;
    spec.arguments.assign(arguments.command.begin() + 1, arguments.command.end());
    spec.environment = whole_environment();
    const auto work = [&spec] {
        process::serve(spec);
        return 0;
    };
    return ::getpid() == 1 ? process::as_init(work) : work();
}

}  // namespace

void add_control_plane(const Verb& program) {
    auto arguments = std::make_shared<ControlPlaneArguments>();
    const Verb verb = program.add_verb(
        "control-plane", "runs a control plane in a separate container; used by the chart");
    const Verb request =
        verb.add_verb("request", "asks the other container to run the control plane");
    request.add_option("dir", arguments->dir, "directory shared by both containers").required();
    request.runs_with_status([arguments] { return request_control_plane(arguments->dir); });
    const Verb serve = verb.add_verb("serve", "runs COMMAND whenever the agent asks for it");
    serve.add_option("dir", arguments->dir, "directory shared by both containers").required();
    serve.add_option("command", arguments->command, "control plane command, after --").required();
    serve.runs_with_status([arguments] { return serve_control_plane(*arguments); });
}

}  // namespace quorate::cli
