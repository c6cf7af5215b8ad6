// The mask of file modes. What quorate and its children write is private to this user.
#pragma once

#include <sys/stat.h>

namespace quorate::cli {

// The first call sets the mask to 077. Every call returns the mask that the program started with.
inline mode_t use_private_umask() {
    static const mode_t callers = ::umask(077);
    return callers;
}

}  // namespace quorate::cli
