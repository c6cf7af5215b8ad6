// For code that uses files, clocks and threads. <iostream> would put its initializer into the core.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <thread>
#include <tl/expected.hpp>

#include "tools/precompiled/headers/standard.hpp"
