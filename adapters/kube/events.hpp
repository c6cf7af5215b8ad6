// Writes notices as Kubernetes Events, for `kubectl events` and `kubectl describe pod`. They belong
// to the agent's own pod, or to the StatefulSet when they are about the cluster.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>

#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/notices.hpp"

namespace quorate::kube {

// As many events at once as client-go's recorder writes for one object, and then one in ten
// seconds. Repeated events must not fill the host's etcd.
inline constexpr std::size_t events_at_once = 25;
inline constexpr Span event_period = seconds(10);

class Events final : public Notices {
  public:
    // `pod_uid` empty: events refer to the pod by its name alone.
    Events(std::shared_ptr<const Client> client, Names names, std::string pod, std::string pod_uid);
    // Waits at most two seconds for a running call. Notices that still wait are dropped.
    ~Events() override;

    void report(Notice notice) override;
    std::size_t waiting() const;  // including the one that is being written

  private:
    struct Waiting {
        Notice notice;
        Instant at;  // wall time
        std::uint64_t left_out = 0;
    };
    void run();
    bool write(const Waiting& one);
    Json object_of(const Waiting& one, const std::string& name);
    Json about(Notice::About what);

    const std::shared_ptr<const Client> client_;
    const Names names_;
    const std::string pod_;
    const std::string pod_uid_;
    Json statefulset_;  // read only once, for its uid
    std::string complained_;

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Waiting> waiting_;
    bool stopping_ = false;
    bool writing_ = false;
    double allowed_ = events_at_once;
    Instant counted_at_;  // since boot
    std::uint64_t left_out_ = 0;
    std::uint64_t number_ = 0;
    std::thread thread_;
};

}  // namespace quorate::kube
