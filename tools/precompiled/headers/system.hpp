// For code that uses files, clocks and threads.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <mutex>
#include <thread>
#include <tl/expected.hpp>

#include "tools/precompiled/headers/standard.hpp"
