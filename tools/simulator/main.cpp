// quorate-sim, which `quorate sim` runs: simulates clusters. It is a separate program, since
// neither a cluster on this machine nor a pod needs it.
#include <sys/stat.h>

#include <cstdlib>

#include "tools/cli/command_line.hpp"
#include "tools/cli/syntax.hpp"
#include "tools/simulator/verbs.hpp"

int main(int argc, char** argv) {
    using namespace quorate::cli;
    ::umask(077);  // xv runs etcd, with data and keys
    // gRPC prints an error for each connection that ends; xv ends them on purpose.
    ::setenv("GRPC_VERBOSITY", "NONE", 0);
    return run_program("quorate sim", {.purpose = "simulates a cluster under faults"},
                       add_sim_verbs, argc, argv);
}
