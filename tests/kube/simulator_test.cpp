// The simulator's Job, as docs/how-it-works/simulator.md runs it.
#include <gmock/gmock.h>

#include <cstdlib>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct Simulator : Lifecycle {};

TEST_F(Simulator, AJobLivesEverySeedInARestrictedNamespace) {
    const std::string program = std::string(std::getenv("QUORATE_BINARY")) + "-sim";
    const TempDir dir;
    ASSERT_EQ(run({source_root() + "/tools/image", "--simulator", program, "--name",
                   "localhost/quorate-sim:1", dir / "image"})
                  .status,
              0);
    lab({"import", dir / "image"});
    const Ran ran = run({"bash", "-ec", R"(
        kubectl create namespace simulator
        trap 'kubectl delete namespace simulator --wait=false' EXIT
        kubectl label namespace simulator pod-security.kubernetes.io/enforce=restricted
        "$0" job --image localhost/quorate-sim:1 --seeds 1..31 --pods 3 --servers |
            kubectl --namespace simulator apply --filename -
        kubectl --namespace simulator wait --for=condition=Complete job/quorate-sim --timeout=10m
        kubectl --namespace simulator logs --selector job-name=quorate-sim --tail=-1 | "$0" gather)",
                         program});
    EXPECT_THAT(ran.out, testing::HasSubstr("PASS seeds=31 failed=0 pods=3")) << ran.err;
}

}  // namespace
}  // namespace quorate::kube_e2e
