// The strict mode of the JSON codec. status_json_test.cpp has the lenient one.
#include <gtest/gtest.h>

#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"

namespace quorate {
namespace {

struct Shelf {
    std::filesystem::path folder;
    std::uint16_t port = 2379;
};

struct Cupboard {
    std::vector<Shelf> shelves;
    std::map<std::string, bool> doors;
};

}  // namespace

template <>
struct JsonFields<Shelf> {
    static void of(auto& field, auto& x) {
        field("folder", x.folder);
        field("port", x.port, may_be_missing);
    }
};

template <>
struct JsonFields<Cupboard> {
    static void of(auto& field, auto& x) {
        field("shelves", x.shelves);
        field("doors", x.doors, may_be_missing);
    }
};

namespace {

Result<Cupboard> cupboard_in(const char* text) {
    return decoded_strictly<Cupboard>(parse_json(text), "cupboard.json", "remove it");
}

TEST(StrictJson, ReadsWhatWasWritten) {
    const nlohmann::json json = encoded(Cupboard{{{"/a", 1}, {"/b", 2}}, {{"left", true}}});
    EXPECT_EQ(encoded(decoded_strictly<Cupboard>(json, "").value()), json);
}

TEST(StrictJson, AFieldThatMayBeMissingKeepsItsDefaultAndAnUnknownOneIsSkipped) {
    const auto read = cupboard_in(R"({"shelves":[{"folder":"/a","colour":7}]})");
    EXPECT_EQ(read.value().shelves.at(0).port, 2379);
}

TEST(StrictJson, NamesTheFirstFieldThatIsMissingOrWrong) {
    for (const auto& [text, path] : std::map<std::string, std::string>{
             {"{}", "shelves"},
             {R"({"shelves":{}})", "shelves"},
             {R"({"shelves":[{"folder":"/a"},{}]})", "shelves/1/folder"},
             {R"({"shelves":[{"folder":null}]})", "shelves/0/folder"},
             {R"({"shelves":[{"folder":"/a","port":65536}]})", "shelves/0/port"},
             {R"({"shelves":[],"doors":{"left":0}})", "doors/left"}}) {
        const auto read = cupboard_in(text.c_str());
        ASSERT_FALSE(read) << text;
        EXPECT_EQ(read.error().what, "is damaged: " + path + " is missing or wrong; remove it");
        EXPECT_EQ(read.error().where, "cupboard.json");
    }
}

TEST(StrictJson, RefusesATextThatIsNoObject) {
    for (const char* text : {"", "{", "null", "[]"})
        EXPECT_FALSE(cupboard_in(text)) << text;
}

}  // namespace
}  // namespace quorate
