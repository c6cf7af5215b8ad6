// Preloaded by hand to find races (docs/development/testing.md): each fsync and fdatasync first
// waits up to QUORATE_SLOW_SYNC_MS milliseconds. etcd is not affected, because Go calls the kernel
// directly.
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <random>
#include <thread>

namespace {

int slowly(long call, int descriptor) {
    static const char* const most = std::getenv("QUORATE_SLOW_SYNC_MS");
    thread_local std::minstd_rand random(std::random_device{}());
    std::uniform_int_distribution<long> delay(0, most == nullptr ? 0 : std::labs(std::atol(most)));
    std::this_thread::sleep_for(std::chrono::milliseconds(delay(random)));  // the slow disk
    return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

extern "C" int fsync(int descriptor) { return slowly(SYS_fsync, descriptor); }
extern "C" int fdatasync(int descriptor) { return slowly(SYS_fdatasync, descriptor); }
