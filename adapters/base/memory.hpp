// How much memory the C library keeps for later. Quorate's processes mostly wait, and then should
// hold no more than they use, however large their last piece of work was.
#pragma once

#include <malloc.h>

namespace quorate {

// Call it before a thread is started. By default each thread gets an arena of its own, and after a
// large block was freed, blocks of that size are kept (mallopt(3)).
inline void keep_little_free_memory() {
    ::mallopt(M_ARENA_MAX, 2);
    ::mallopt(M_MMAP_THRESHOLD, 4 << 20);
}

// Returns all free pages to the kernel. Takes microseconds when there are few.
inline void release_free_memory() { ::malloc_trim(0); }

}  // namespace quorate
