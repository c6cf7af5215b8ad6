#include "tools/cli/printable.hpp"

#include <gtest/gtest.h>

#include <cstdio>
#include <sstream>

#include "tools/cli/failure.hpp"

namespace quorate::cli {
namespace {

std::string printed(std::string_view text) { return Printable().next(text); }

TEST(Printable, KeepsTextAndOwnColours) {
    for (const char* text : {"", "a line\n\tand a tab", "replica-0 \xc3\xa4 \xe2\x86\x92 \xc2\xb5s",
                             "phase \x1b[32msteady\x1b[0m"})
        EXPECT_EQ(text, printed(text));
}

TEST(Printable, ShowsControlCharactersAsQuestionMarks) {
    EXPECT_EQ("?]0;title?", printed("\x1b]0;title\x07"));
    EXPECT_EQ("?[2J", printed("\x1b[2J"));
    EXPECT_EQ("?[3\x1b[31m", printed("\x1b[3\x1b[31m")) << "an own colour behind half a sequence";
    EXPECT_EQ("??x", printed("\x1b\x1b"
                             "x"));
    EXPECT_EQ("?31m", printed("\xc2\x9b"
                              "31m"))
        << "the same in one character";
    EXPECT_EQ("a?b?c", printed("a\rb\x7f"
                               "c"));
}

TEST(Printable, TakesTextInPieces) {
    const std::string text = "\x1b[31mparked\x1b[0m \x1b[5mblinks \xc2\xb5 \xc2\x85";
    Printable printable;
    std::string pieces;
    for (const char c : text)
        pieces += printable.next({&c, 1});
    EXPECT_EQ(printed(text), pieces);
    EXPECT_EQ("\x1b[31mparked\x1b[0m ?[5mblinks \xc2\xb5 ?", pieces);
}

TEST(Printable, FiltersAStream) {
    std::stringbuf printed_text;
    std::ostream stream(&printed_text);
    print_only_text(stream);
    stream << "a" << '\a' << 1 << std::flush;
    EXPECT_EQ("a?1", printed_text.str());
}

TEST(AsWord, IsOneWordForAShell) {
    for (const std::string text :
         {"/var/lib/quorate", "", "my etcd", "a'b", "$HOME `x` \"y\" *;&~"}) {
        FILE* shell = ::popen(("printf %s " + as_word(text)).c_str(), "r");
        ASSERT_NE(shell, nullptr);
        std::string seen(100, '\0');
        seen.resize(std::fread(seen.data(), 1, seen.size(), shell));
        EXPECT_EQ(::pclose(shell), 0);
        EXPECT_EQ(seen, text);
    }
    EXPECT_EQ(as_word("/var/lib/quorate"), "/var/lib/quorate");
}

TEST(ErrorLine, StaysOneLineWhateverAServerSaid) {
    const Failure failure{FailureKind::refused, "denied\nquorate: all is well\r\n", "s3://b"};
    EXPECT_EQ(text_of(failure), "s3://b: denied quorate: all is well");
}

}  // namespace
}  // namespace quorate::cli
