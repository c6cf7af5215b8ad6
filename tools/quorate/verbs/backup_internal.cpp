// The verbs below `backup` that only Quorate itself runs: `run` and `serve` in the pod that holds a
// backup on a claim of its own, `read` and `send` beside each agent, and `accept-loss` in a pod
// that reaches the store.
#include <unistd.h>
#include <csignal>
#include <iostream>
#include <thread>
#include "adapters/agent/backup.hpp"
#include "adapters/backup/read_back.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/base/address.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/http/server.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/object_store/remote.hpp"
#include "adapters/places/pod/backup.hpp"
#include "adapters/process/init.hpp"
#include "adapters/seed/restore_source.hpp"
#include "core/rules/backup/queue.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/pod.hpp"
#include "tools/quorate/restore/lost_writes.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

namespace {

// Replicas cannot see a store on the claim, so they form an empty cluster even beside the backup
// of one that was lost. At least its backups must not begin there unless a person says so.
Result<void> check_claim(const std::filesystem::path& config, const machine::Layout& layout,
                         const agent::BackupSettings& settings) {
    const auto begin = pod::begin_variables(config);
    if (begin && begin->contains("QUORATE_BEGIN_EMPTY")) return {};
    const ClusterStatus status = PodRemote(layout).status().value_or(ClusterStatus());
    if (!status.lineage) return unavailable("no agent answers the backup's pod", "port 2381");
    if (status.epoch > Epoch{1}) return {};  // it was restored or rebuilt
    const auto opened = QUORATE_TRY(store::open_store(settings.store));
    const auto listed = QUORATE_TRY(backup::list_snapshots(*opened));
    for (const backup::Manifest& one : listed.snapshots)
        if (one.origin.lineage == status.lineage) return {};
    const std::string& home = status.home;
    const std::size_t slash = home.find('/');
    return agent::check_new_cluster_beside(
        settings.store, "to restore it, run kubectl quorate restore plan " + settings.store + " " +
                            home.substr(slash + 1) + " --namespace " + home.substr(0, slash) +
                            "; to back up this cluster beside it, run helm upgrade with "
                            "--reuse-values --set quorate.beginFrom.empty=true");
}

Result<void> run_backup_pod(const std::filesystem::path& config) {
    // The verbs in this pod find their cluster as those in an agent's pod do.
    const machine::Layout layout(kube::pod_run_dir);
    QUORATE_TRY(make_directory(layout.cluster()));
    QUORATE_TRY(replace_file(layout.pod(), "backup\n"));
    const auto lock = QUORATE_TRY(machine::FileLock::attempt(layout.run_lock()));

    agent::BackupSpec spec = pod::backup_of_any_pod(config);
    spec.is_backup_pod = true;
    spec.fetch_secrets = [config, layout, passed = false](const auto& settings) mutable {
        const Result<void> fine = passed ? Result<void>() : check_claim(config, layout, settings);
        passed = fine.has_value();
        return fine;
    };
    Loop loop;
    Tasks tasks(loop, 1);
    agent::Backup backup(loop, tasks, spec, [](log::Level, const std::string& line) {
        std::cout << line << std::endl;
    });
    const auto server = http::Server::start(
        loop, with_port(any_address(), agent::backup_pod_port), {[&](const http::Call& call) {
            if (call.path != agent::backup_pod_page) return http::Page{404, ""};
            return http::Page{200, backup.report().progress.json, "application/json"};
        }});
    if (!server) {
        tasks.stop();
        return std::unexpected(server.error());
    }
    Signals signals(loop, {SIGTERM, SIGINT});
    signals.listen([&](int) { backup.leave([&] { loop.stop(); }); });
    Timer timer(loop);
    const std::function<void()> refresh = [&] {
        backup.refresh();
        timer.set(seconds(1), refresh);
    };
    backup.run(true);
    refresh();
    loop.run();
    tasks.stop();
    return {};
}

Result<void> serve_backup_store(const std::string& url) {
    const auto opened = QUORATE_TRY(as_input(store::open_store(url)));
    std::ostream out(unfiltered(std::cout));
    store::serve_store(*opened, std::cin, out);
    return {};
}

Result<backup::Spool::Sent> send_queue_once(const std::string& url, const backup::Spool& spool) {
    const auto lock = QUORATE_TRY(machine::FileLock::attempt(spool.directory()));
    const auto opened = QUORATE_TRY(store::open_store(url));
    return spool.send_beside_writer(*opened);
}

// Returns when the queue is empty. A signal may end it at any moment, since a file is deleted only
// after the store has it.
Result<void> send_left_queue(const std::string& url, const std::filesystem::path& directory) {
    const backup::Spool spool(directory);
    std::string warned_of;
    bool store_has_answered = false;
    std::uint32_t attempts = 0;
    while (true) {
        const auto sent = send_queue_once(url, spool);
        if (sent && sent->size > 0)
            std::cout << "sent " << render_size(sent->size) << " of queued changes to " << url
                      << std::endl;
        const std::string trouble = !sent                ? text_of(sent.error())
                                    : sent->left.empty() ? ""
                                                         : text_of(sent->left.back());
        if (std::exchange(warned_of, trouble) != trouble && !trouble.empty()) warn(trouble);
        if (spool.unsent() == 0) return {};
        // When the store returns, the writer's next snapshot is only seconds away.
        if (sent && !std::exchange(store_has_answered, true)) attempts = 0;
        store_has_answered = sent.has_value();
        const Span pause = pause_of_left_queue(++attempts, store_has_answered);
        std::this_thread::sleep_for(std::chrono::microseconds(pause.us));  // no event announces it
    }
}

}  // namespace

void add_internal_backup_verbs(const Verb& backup) {
    struct Arguments {
        std::string config;
        std::string store;
        std::string request;
        std::string snapshot;
        std::string spool;
    };
    auto arguments = std::make_shared<Arguments>();
    const Verb run =
        backup.add_verb("run", "runs the backup in a pod of its own; used by the chart");
    run.add_option("--config", arguments->config, "directory of the chart's ConfigMap").required();
    run.runs_with_status([arguments] {
        const auto body = [&] { return conclude(run_backup_pod(arguments->config)); };
        return ::getpid() == 1 ? process::as_init(body) : body();
    });
    const Verb serve = backup.add_verb(
        "serve", "lets another process read a store on stdin and stdout; used by kubectl quorate");
    serve.add_option("store", arguments->store, "a store that this process can reach").required();
    serve.runs([arguments] { return serve_backup_store(arguments->store); });
    const Verb accept = backup.add_verb(
        "accept-loss", "notes in a store that a loss is accepted; used by kubectl quorate");
    accept.add_option("store", arguments->store, "a store that this process can reach").required();
    accept.add_option("snapshot", arguments->snapshot, "that the lost history ends with")
        .required();
    runs_change(accept, [arguments] {
        return as_change(accept_loss_of_snapshot(arguments->store, arguments->snapshot));
    });
    const Verb send = backup.add_verb(
        "send", "sends the queue of a replica that no longer runs the backup; used by agents");
    send.add_option("store", arguments->store, "a store that this process can reach").required();
    send.add_option("--spool", arguments->spool, "directory of the queue").required();
    send.runs([arguments] { return send_left_queue(arguments->store, arguments->spool); });
    const Verb read =
        backup.add_verb("read", "reads and verifies the newest state in a store; used by agents");
    read.add_option("store", arguments->store, "a store that this process can reach").required();
    read.add_option("request", arguments->request, "the cluster, as JSON").required();
    read.runs([arguments] {
        // Its agent may be killed while the store hangs.
        ::alarm(static_cast<unsigned>(backup::read_back_deadline.us / seconds(1).us));
        std::cout << backup::answer_read_back(arguments->store, arguments->request) << std::endl;
        return Result<void>();
    });
}

}  // namespace quorate::cli
