// The part of a Remote that reads what the replicas have written about themselves: the journals of
// the agents and the logs of etcd. It reads their volumes, so it also works when etcd does not run.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "tools/quorate/print/records.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

inline constexpr const char* journal_download_timeout = "5m";  // a journal has up to 64 MiB

struct DecisionQuery {
    std::optional<std::uint64_t> event;  // only this one
    std::optional<std::uint32_t> last;   // this many of all kinds

    // The many small steps of a repair would push its cause out of sight.
    Decisions which() const { return last ? Decisions::all : Decisions::main; }
    std::uint32_t count() const { return last.value_or(40); }
};

struct ReplicaDecision {
    Ordinal replica;
    api::Explained decision;
};
using ReplicaDecisions = std::vector<ReplicaDecision>;

class Logs {
  public:
    virtual ~Logs() = default;

    // The cluster's name in a report.
    virtual std::string title() const = 0;
    // A failure: the journals are on this machine, and none can be read.
    virtual Result<std::vector<Reply<ReplicaDecisions>>> decisions(
        const std::vector<Replica>& replicas, const DecisionQuery& query) const = 0;
    // Lines about causes that no journal has. May be empty.
    virtual std::string causes_outside() const { return {}; }
    // Where open_source() can read the journal. One that is not on this machine is first copied to
    // the file `copy`, which then exists only if it is whole.
    virtual Result<std::filesystem::path> journal(Ordinal replica,
                                                  const std::filesystem::path& copy) const = 0;
    // Its last lines, also of earlier runs of etcd.
    virtual Result<std::string> etcd_log(Ordinal replica, std::uint32_t lines) const = 0;
};

// From a journal on this machine, oldest first. `replica`: its owner, unless it names one.
Result<ReplicaDecisions> read_decisions(const std::filesystem::path& journal, Ordinal replica,
                                        const DecisionQuery& query);

}  // namespace quorate::cli
