// The place of an agent that `quorate up` starts: all agents share one directory and 127.0.0.1.
#pragma once

#include <cstdint>

#include "adapters/config/settings.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/places/place.hpp"

namespace quorate::agent {

class MachinePlace final : public Place {
  public:
    struct Spec {
        machine::Layout layout;
        Ordinal self;
        std::uint16_t port_base = 0;
        bool tls = true;
        PeersOver peers_over = Choices{}.peers_over;
        machine::Seal seal = {};  // of the record
    };
    explicit MachinePlace(Spec spec);

    Paths paths() const override;
    Network network() const override;
    std::shared_ptr<RecordStore> store() const override { return store_; }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override;
    Result<StopTerms> stop_terms() override;
    bool has_long_grace() const override { return false; }
    std::shared_ptr<Notices> notices() const override { return nullptr; }
    std::shared_ptr<Conditions> conditions() const override { return nullptr; }

  private:
    const Spec spec_;
    const std::shared_ptr<RecordStore> store_;
};

}  // namespace quorate::agent
