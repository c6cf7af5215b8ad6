// A cluster of which one agent has its socket, and one replica its files, beside this process: on a
// server (server.hpp) or in a pod (pod.hpp).
#pragma once

#include "adapters/questions/answerer.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

class LocalRemote : public Remote {
  public:
    explicit LocalRemote(machine::Layout layout) : layout_(std::move(layout)) {}

    const machine::Layout& layout() const { return layout_; }
    virtual questions::ReplicaFiles files_of(Ordinal replica) const = 0;  // if it is here
    virtual std::filesystem::path migration_folder() const = 0;  // of migration::MigrationFiles
    // Tests the backup's store with the cluster's credentials, which a person's shell may lack.
    virtual std::string command_to_check_store(const std::string& store) const = 0;

    std::string title() const override { return layout_.root().filename(); }
    bool is_here(Ordinal) const override { return true; }
    std::filesystem::path data_of(Ordinal replica) const override {
        return is_here(replica) ? files_of(replica).volume.root / "etcd" : "";
    }
    Result<void> check_running() const final;
    Span polling_pause(Span waited) const final;
    Result<void> print_status(const OutputFormat& format) final;
    std::optional<MigrationReport> unfinished_migration() const final;
    Result<std::unique_ptr<questions::Line>> line_to(Ordinal replica) const override;

  private:
    machine::Layout layout_;
};

// The Remote of this directory, which need not exist.
std::unique_ptr<LocalRemote> local_remote(const std::string& dir);
std::unique_ptr<LocalRemote> local_remote(const machine::Layout& layout);

// Names a cluster by --dir.
std::unique_ptr<Locator> directory_locator();
// Finds the cluster of this directory, without options.
std::unique_ptr<Locator> locator_of_directory(const std::string& dir);

}  // namespace quorate::cli
