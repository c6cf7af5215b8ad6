// quorate run: runs one agent, on a server or in a pod.
#include <sys/prctl.h>
#include <unistd.h>

#include "adapters/agent/agent.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/log/priority.hpp"
#include "adapters/log/systemd_notices.hpp"
#include "adapters/places/pod/first_process.hpp"
#include "adapters/places/pod/pod_place.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/server_place.hpp"
#include "tools/cli/commit.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct RunArguments {
    std::string dir = default_dir();
    std::optional<std::string> config;
    std::vector<std::string> command;
};

Result<int> run_at(
    const Result<std::unique_ptr<agent::Place>>& place,
    const std::function<void(const std::string&)>& note_failure = [](const std::string&) {}) {
    note_failure(place ? "" : text_of(place.error()));
    if (!place) return failure_of(FailureCause::input, place.error());
    const auto ended = agent::run_agent(**place, release());
    if (ended) return 0;
    printed_now(ended.error().cause);  // to close the place may take long
    note_failure(text_of(ended.error().cause));
    return static_cast<int>(ended.error().exit);
}

// Null: no unit of systemd runs this server, or its output goes elsewhere.
std::shared_ptr<Notices> notices_to_systemd(const machine::Layout& layout) {
    if (!log::is_systemd_journal(STDOUT_FILENO)) return nullptr;
    return std::make_shared<log::SystemdNotices>(STDOUT_FILENO, [layout](const std::string& text) {
        name_servers(layout);  // servers join and leave while the agent runs
        return with_names(text);
    });
}

Result<int> run(const RunArguments& arguments) {
    ::prctl(PR_SET_NAME, "quorate");  // it may have been started as /proc/self/exe
    if (arguments.config) {
        pod::prepare_for_signals();
        const auto config = QUORATE_TRY(as_input(pod::enter_vcluster_pod(*arguments.config)));
        QUORATE_TRY(formats::refuse_newer_volume(kube::pod_data_dir));
        if (const auto container = pod::container_to_run(config, arguments.command))
            return pod::run_first_process(*container, warn);
        return run_at(pod::PodPlace::open(config, arguments.command, warn));
    }
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_be_home(layout));
    QUORATE_TRY(formats::refuse_newer_volume_of(layout));
    return run_at(servers::ServerPlace::open(layout, notices_to_systemd(layout)),
                  std::bind_front(servers::note_agent_failure, layout));
}

}  // namespace

void add_run(const Verb& program) {
    auto arguments = std::make_shared<RunArguments>();
    const Verb verb = program.add_verb("run", "runs one agent; used by a server and by the chart");
    verb.add_option("--dir", arguments->dir, "directory of the server (outside Kubernetes)")
        .show_default();
    verb.add_option("--config", arguments->config, "path to vcluster.yaml (in a StatefulSet pod)");
    verb.add_option("command", arguments->command,
                    "in a pod: control plane command to start once etcd is usable, given after --")
        .needs("--config");
    verb.runs_with_status([arguments] { return run(*arguments); });
}

}  // namespace quorate::cli
