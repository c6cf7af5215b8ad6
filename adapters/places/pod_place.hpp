// The place of an agent in a pod of the chart's StatefulSet.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "adapters/kube/store.hpp"
#include "adapters/kube/termination.hpp"
#include "adapters/places/place.hpp"

namespace quorate::agent {

class PodPlace final : public Place {
  public:
    struct Spec {
        std::shared_ptr<const kube::Client> client;
        kube::Names names;
        std::string service;  // headless
        Ordinal self;
        std::string uid;             // of the pod; empty: unknown, and then it gets no conditions
        std::filesystem::path data;  // the volume
        machine::Layout run;         // ends with the pod
        Span desired_wait = seconds(20);
        Span call_deadline = seconds(2);  // of the store
        machine::Seal seal = {};          // of the record
        // Wraps the pod's conditions, to add some that the agent does not know. May be empty.
        std::function<std::shared_ptr<Conditions>(std::shared_ptr<Conditions>)> add_conditions = {};
    };
    explicit PodPlace(Spec spec);

    Paths paths() const override;
    Network network() const override;
    std::shared_ptr<RecordStore> store() const override { return store_; }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override;
    Result<StopTerms> stop_terms() override { return termination_.terms(); }
    bool has_long_grace() const override { return true; }
    std::shared_ptr<Notices> notices() const override { return events_; }
    std::shared_ptr<Conditions> conditions() const override { return conditions_; }

  private:
    const Spec spec_;
    const std::shared_ptr<kube::ObjectStore> store_;
    kube::Termination termination_;
    std::shared_ptr<Notices> events_;
    std::shared_ptr<Conditions> conditions_;
};

}  // namespace quorate::agent
