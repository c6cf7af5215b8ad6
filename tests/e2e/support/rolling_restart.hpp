// The common parts of the cases that begin an operation, and watch it in the cluster's record.
#pragma once

#include <fstream>

#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {

struct RollingRestart : Lifecycle {
    using Words = Cluster::Words;

    Cluster& form_of(int replicas) { return form({.replicas = replicas, .set = {}}); }

    void must(const Words& words) {
        const Ran ran = cluster().command(words);
        ASSERT_EQ(ran.status, 0) << ran.out << ran.err;
    }
    // Returns the running command once its request is in the record.
    Process begin(Words words) {
        const OperationId before = operation().id;
        words.insert(words.begin(), quorate_binary());
        words.insert(words.end(), {"--dir", cluster().layout().home()});
        Process command(words, scratch / "command.log");
        if (!eventually([&] { return operation().id != before; }))
            throw std::runtime_error("no request came: " + text_of(scratch / "command.log"));
        return command;
    }
    Operation operation() { return cluster().record().operation.value_or(Operation()); }
    OperationStage await_end(int replicas) {
        cluster().await("the end of the operation", [&] { return has_ended(operation()); });
        cluster().await_steady(replicas);
        return operation().stage;
    }
    // Returns the first replica that has served with the new configuration.
    int await_first_restart() {
        int first = -1;
        cluster().await("a restarted replica", [&] {
            const ClusterRecord record = cluster().record();
            for (const auto& [ordinal, entry] : record.replicas)
                if (entry.generation == record.operation->id)
                    first = static_cast<int>(ordinal.value);
            return first >= 0;
        });
        return first;
    }
    // How many of these replicas run an etcd with this text in its command line.
    int running_with(const std::string& text, int replicas) {
        int count = 0;
        for (int i = 0; i < replicas; ++i) {
            pid_t pid = 0;
            cluster().await("an etcd", [&] { return (pid = cluster().etcd_pid(i)) != 0; });
            count += says(text_of("/proc/" + std::to_string(pid) + "/cmdline"), text) ? 1 : 0;
        }
        return count;
    }
    // An etcd program that runs this shell code first, unless it is asked for its version.
    std::string etcd_after(const std::string& code, const std::string& name = "etcd") {
        const std::filesystem::path script = scratch / name;
        std::ofstream(script) << "#!/bin/sh\nif [ $1 != --version ]; then\n"
                              << code << "\nfi\nexec " << cluster().etcd().string() << " \"$@\"\n";
        std::filesystem::permissions(script, std::filesystem::perms::owner_all);
        return script;
    }
    std::string marked_etcd(int mark = 77) {
        return etcd_after("set -- \"$@\" --max-wals=" + std::to_string(mark),
                          "etcd-" + std::to_string(mark));
    }
    static bool says(const std::string& text, const std::string& part) {
        return text.find(part) != std::string::npos;
    }

    TempDir scratch;
};

}  // namespace quorate::e2e
