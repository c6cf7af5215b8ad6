// For code that uses files, clocks and threads. <iostream> would put its initializer into the core.
#include <chrono>
#include <expected>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <thread>

#include "tools/precompiled/headers/standard.hpp"
