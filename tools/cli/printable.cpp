#include "tools/cli/printable.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <streambuf>
#include <tuple>

#include "adapters/base/warn.hpp"

namespace quorate::cli {
namespace {

constexpr char escape = '\x1b';
constexpr std::string_view colours[] = {"\x1b[0m", "\x1b[31m", "\x1b[32m", "\x1b[33m"};

std::atomic<bool> has_transient_line = false;

bool begins_a_colour(std::string_view text) {
    return std::any_of(std::begin(colours), std::end(colours),
                       [&](std::string_view colour) { return colour.starts_with(text); });
}
bool is_colour(std::string_view text) {
    return std::find(std::begin(colours), std::end(colours), text) != std::end(colours);
}
bool is_control(char c) {
    const auto byte = static_cast<unsigned char>(c);
    return (byte < 0x20 && c != '\n' && c != '\t') || byte == 0x7f;
}

class Filter final : public std::streambuf {
  public:
    explicit Filter(std::streambuf* target) : target_(target) {}

    std::streambuf* target() const { return target_; }

  private:
    int_type overflow(int_type c) override {
        if (traits_type::eq_int_type(c, traits_type::eof())) return traits_type::not_eof(c);
        const char one = traits_type::to_char_type(c);
        return write({&one, 1}) ? c : traits_type::eof();
    }
    std::streamsize xsputn(const char* text, std::streamsize size) override {
        return write({text, static_cast<std::size_t>(size)}) ? size : 0;
    }
    int sync() override { return target_->pubsync(); }

    bool write(std::string_view piece) {
        erase_transient_line();
        std::string text = printable_.next(piece);
        // Only the live view has colours, and it uses no stream. So these are in others' text.
        std::ranges::replace(text, escape, '?');
        const auto size = static_cast<std::streamsize>(text.size());
        return target_->sputn(text.data(), size) == size;
    }

    std::streambuf* const target_;
    Printable printable_;
};

}  // namespace

std::string Printable::next(std::string_view piece) {
    std::string text;
    for (const char c : piece) {
        if (!escape_.empty()) {
            escape_ += c;
            if (is_colour(escape_)) {
                text += escape_;
                escape_.clear();
                continue;
            }
            if (begins_a_colour(escape_)) continue;
            text += '?';
            text.append(escape_, 1, escape_.size() - 2);  // what came before `c` is plain text
            escape_.clear();
        }
        // U+0080 to U+009F begin with the byte 0xc2, and control a terminal too.
        if (is_c1_) {
            const auto byte = static_cast<unsigned char>(c);
            const bool controls = byte >= 0x80 && byte < 0xa0;
            text += controls ? '?' : '\xc2';
            is_c1_ = false;
            if (controls) continue;
        }
        if (c == escape)
            escape_ = c;
        else if (c == '\xc2')
            is_c1_ = true;
        else
            text += is_control(c) ? '?' : c;
    }
    return text;
}

void print_only_text(std::ostream& stream) {
    // For as long as the program runs: streams are flushed after the last destructor.
    stream.rdbuf(new Filter(stream.rdbuf()));
}

std::streambuf* unfiltered(const std::ostream& stream) {
    const auto* filter = dynamic_cast<const Filter*>(stream.rdbuf());
    return filter == nullptr ? stream.rdbuf() : filter->target();
}

void show_transient_line(std::string_view line) {
    if (line.empty()) return erase_transient_line();
    has_transient_line = true;
    const std::string text =
        "\r" + Printable().next(without_line_ends(std::string(line))) + "\x1b[K";
    std::ignore = ::write(STDERR_FILENO, text.data(), text.size());  // only a person misses it
}

void erase_transient_line() {
    constexpr std::string_view erase = "\r\x1b[K";
    if (has_transient_line.exchange(false))
        std::ignore = ::write(STDERR_FILENO, erase.data(), erase.size());
}

}  // namespace quorate::cli
