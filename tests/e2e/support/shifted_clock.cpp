// Preloaded into `quorate` by the tests of a clock that jumps. It shifts the system time that
// clock::wall() reads by the seconds in a file. Libraries still get the kernel's time: they pass
// absolute times of that clock back to the kernel in their waits. A real jump moves these waits,
// but this shift does not, so with shifted times they would spin, or wait for a day.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

std::atomic<std::int64_t>* shift_s = nullptr;  // in the mapped file

[[gnu::constructor]] void begin() {
    const char* file = std::getenv("QUORATE_SHIFTED_BY");
    const int opened = file == nullptr ? -1 : ::open(file, O_RDONLY | O_CLOEXEC);
    if (opened < 0) return;
    void* mapped = ::mmap(nullptr, sizeof(*shift_s), PROT_READ, MAP_SHARED, opened, 0);
    ::close(opened);
    if (mapped == MAP_FAILED) return;
    shift_s = static_cast<std::atomic<std::int64_t>*>(mapped);
}

}  // namespace

extern "C" int timespec_get(timespec* time, int base) {
    if (base != TIME_UTC || ::clock_gettime(CLOCK_REALTIME, time) != 0) return 0;
    if (shift_s != nullptr) time->tv_sec += *shift_s;
    return base;
}
