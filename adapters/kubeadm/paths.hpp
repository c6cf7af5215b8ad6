// Where kubeadm keeps its files on a node, and where Quorate keeps what it has taken over.
#pragma once

#include <filesystem>

namespace quorate::kubeadm {

inline const std::filesystem::path kubernetes_directory = "/etc/kubernetes";
inline const std::filesystem::path manifests = kubernetes_directory / "manifests";
inline const std::filesystem::path etcd_manifest = manifests / "etcd.yaml";
inline const std::filesystem::path api_server_manifest = manifests / "kube-apiserver.yaml";
inline const std::filesystem::path admin_kubeconfig = kubernetes_directory / "admin.conf";
inline const std::filesystem::path pki_directory = kubernetes_directory / "pki";
inline const std::filesystem::path etcd_pki = pki_directory / "etcd";
inline const std::filesystem::path api_server_certificate =
    pki_directory / "apiserver-etcd-client.crt";
// Each has the manifest NAME.yaml.
inline constexpr const char* control_plane[] = {"kube-apiserver", "kube-controller-manager",
                                                "kube-scheduler"};

// It exists for as long as Quorate's unit for etcd does.
inline const std::filesystem::path kept_directory = "/etc/quorate/kubeadm";
inline const std::filesystem::path kept_manifest = kept_directory / "etcd.yaml";
// A manifest that had come back, or that of a member which was given back without its data.
inline const std::filesystem::path former_manifest = "/etc/quorate/former-etcd.yaml";
// Not in the directory of the server, which must be able to start after it has lost that.
inline const std::filesystem::path etcd_program = "/opt/quorate-etcd/etcd";

}  // namespace quorate::kubeadm
