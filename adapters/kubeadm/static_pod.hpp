// A static pod of kubeadm: what its manifest says, and its process on this machine.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/config/owners_etcd.hpp"

namespace quorate::kubeadm {

struct StaticPod {
    // Of its first container.
    std::string image;
    std::vector<std::string> command;      // not empty; the program first
    std::vector<std::string> environment;  // NAME=value
    // For etcd: why that command would not do the same outside of the pod; empty: it would.
    std::string obstacle;

    agent::EtcdOptions options() const;
    Version image_version() const;  // 0: the tag is no version
};

// Refused: it is missing, or is no pod with a command. `file` names it in a refusal.
Result<StaticPod> parse_static_pod(const std::string& text, const std::filesystem::path& file);
Result<StaticPod> read_static_pod(const std::filesystem::path& file);

// A manifest besides etcd.yaml whose pod has the data or a client URL of the pod of `own`. The
// kubelet runs every file there, also a copy that a person has left after a restore.
std::optional<std::filesystem::path> second_manifest(const std::filesystem::path& own);

// The process of root in a container that has this command, and has mounted this machine's file
// of the key or the kubeconfig in it. Any other pod could have the command alone. Needs root.
std::optional<pid_t> process_of(const StaticPod& pod);

// The program of that process, as this machine reaches it for as long as the process runs.
Result<std::filesystem::path> program_of(pid_t process);

}  // namespace quorate::kubeadm
