// The ids of the server's rules, and their rows in words. An id appears in the server's journal, in
// `explain` and in docs/rules.md, and is never reused.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace quorate::server {

// clang-format off
enum class Rule : std::uint8_t {
    // standing.cpp
    SV01, SV02, SV03, SV04, SV05, SV06, SV07, SV08, SV09, SV10, SV11, SV12, SV13, SV14, SV15, SV16,
    SV17, SV18, SV19, SV20, SV21, SV22, SV23, SV24,
    // calls.cpp
    SV51, SV52, SV53, SV54, SV55, SV56, SV57, SV58, SV59,
};
// clang-format on

struct RowText {
    Rule rule;
    std::string_view when;
    std::string_view action;
    std::string_view because;
    bool is_routine = false;  // every start or stop has it, so it explains no fault
};

std::span<const RowText> standing_table();
std::span<const RowText> call_table();

}  // namespace quorate::server
