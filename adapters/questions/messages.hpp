// Reads requests and writes replies (line.hpp). Internal header of adapters/questions.
#pragma once

#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/questions/json_fields.hpp"
#include "adapters/questions/line.hpp"

namespace quorate::questions {

// `Known`: a variant of questions.
template <class Known, std::size_t index = 0>
Result<Known> question_in(const nlohmann::json& request) {
    const std::string name = text_field(request, "/question");
    if constexpr (index == std::variant_size_v<Known>) {
        return failure_of(FailureCause::unsupported,
                          "its release of Quorate does not know the question \"" + name +
                              "\"; use the same release on both sides");
    } else {
        using Asked = std::variant_alternative_t<index, Known>;
        if (name != Asked::name) return question_in<Known, index + 1>(request);
        return Known(decoded<Asked>(field(request, "/arguments")));
    }
}

template <class Asked>
std::string reply_of(const Result<typename Asked::Answer>& answer) {
    if (!answer) return reply_with(answer.error());
    return "{\"answer\":" + json_line(encoded(*answer)) + "}";
}

}  // namespace quorate::questions
