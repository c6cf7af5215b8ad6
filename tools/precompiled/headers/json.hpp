// For adapters and commands, most of which read or print JSON.
#include <nlohmann/json.hpp>

#include "tools/precompiled/headers/system.hpp"
