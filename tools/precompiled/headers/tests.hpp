// For tests.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/precompiled/headers/system.hpp"
