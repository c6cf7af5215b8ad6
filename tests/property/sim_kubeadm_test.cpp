// Simulated adoptions from kubeadm keep their promises. tests/mutants shows that the checks notice
// mistakes.
#include <gtest/gtest.h>

#include "sim/kubeadm/life.hpp"

namespace quorate::sim {

TEST(SimulatedKubeadm, KeepsItsPromises) {
    for (std::uint64_t seed = 1; seed <= 3'000; ++seed) {
        const KubeadmLife life = live_kubeadm(seed);
        ASSERT_EQ(life.broken, "") << "seed " << seed << "\n" << life.story;
    }
}

}  // namespace quorate::sim
