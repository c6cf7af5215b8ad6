// The result of the last parse of a file that is read again and again, and seldom changes.
#pragma once

#include <optional>
#include <string>

namespace quorate {

template <class Value>
class LastParsed {
  public:
    // Calls `parse(text)` only if the text differs from the last one. Its result must depend on
    // nothing else.
    template <class Parse>
    const Value& of(const std::string& text, const Parse& parse) {
        if (!value_ || text != text_) {
            value_.emplace(parse(text));
            text_ = text;
        }
        return *value_;
    }

  private:
    std::string text_;
    std::optional<Value> value_;
};

}  // namespace quorate
