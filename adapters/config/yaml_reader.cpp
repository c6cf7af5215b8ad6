#include "adapters/config/yaml_reader.hpp"

#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <vector>

namespace quorate::agent {
namespace {

constexpr std::size_t yaml_values_max = 50'000;  // keys count, too
constexpr std::size_t yaml_depth_max = 64;
// YAML's own limit for a key without "? ". Callers compare each key with all known ones.
constexpr std::size_t yaml_key_max = 1024;

// Measures a document as if its aliases were expanded, without expanding them.
class ExpandedSize final : public YAML::EventHandler {
  public:
    struct Excess {
        std::string what;
        YAML::Mark mark;
    };
    // The first limit that the document exceeds.
    const std::optional<Excess>& excess() const { return excess_; }

    void OnDocumentStart(const YAML::Mark&) override {}
    void OnDocumentEnd() override {}
    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add({}, mark, anchor); }
    void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  const std::string& value) override {
        add({.bytes = value.size()}, mark, anchor);
    }
    void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        // A value that has not ended yet contains itself, and so has no end.
        const auto found = anchors_.find(anchor);
        add(found == anchors_.end() ? Size{.depth = yaml_depth_max + 1} : found->second, mark,
            YAML::NullAnchor);
    }
    void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                         YAML::EmitterStyle::value) override {
        open_.push_back({{}, mark, anchor});
    }
    void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                    YAML::EmitterStyle::value) override {
        open_.push_back({{}, mark, anchor, true});
    }
    void OnSequenceEnd() override { close(); }
    void OnMapEnd() override { close(); }

  private:
    struct Size {
        std::size_t values = 1;
        std::size_t bytes = 0;
        std::size_t depth = 0;
    };
    struct Collection {
        Size size;
        YAML::Mark mark;
        YAML::anchor_t anchor;
        bool is_map = false;
        std::size_t children = 0;  // of a map: keys and values in turn
    };

    void close() {
        const Collection ended = open_.back();
        open_.pop_back();
        add(ended.size, ended.mark, ended.anchor);
    }

    void add(Size size, const YAML::Mark& mark, YAML::anchor_t anchor) {
        if (excess_ || open_.empty()) return;
        if (anchor != YAML::NullAnchor) anchors_[anchor] = size;
        Size& outer = open_.back().size;
        outer.values += size.values;
        outer.bytes += size.bytes;
        outer.depth = std::max(outer.depth, size.depth + 1);
        const bool is_key = open_.back().is_map && open_.back().children++ % 2 == 0;
        if (is_key && size.bytes > yaml_key_max)
            excess_ = {"has a key of more than " + std::to_string(yaml_key_max) + " bytes", mark};
        else if (outer.values > yaml_values_max)
            excess_ = {"holds more than " + std::to_string(yaml_values_max) + " values", mark};
        else if (outer.bytes > yaml_bytes_max)
            excess_ = {"is larger than 1 MiB with its aliases expanded", mark};
        else if (outer.depth > yaml_depth_max)
            excess_ = {"is nested deeper than " + std::to_string(yaml_depth_max) + " levels", mark};
    }

    std::vector<Collection> open_;
    std::map<YAML::anchor_t, Size> anchors_;
    std::optional<Excess> excess_;
};

}  // namespace

std::string yaml_place(std::string_view where, const YAML::Mark& mark) {
    return std::string(where) + ":" + std::to_string(mark.line + 1);
}

Result<YAML::Node> load_yaml(const std::string& text, std::string_view where,
                             std::string_view syntax_advice) {
    if (text.size() > yaml_bytes_max) return refused("is larger than 1 MiB", std::string(where));
    try {
        std::istringstream stream(text);
        YAML::Parser parser(stream);
        ExpandedSize size;
        // YAML::Load ignores all but the first document. YAML::LoadAll of yaml-cpp 0.7 never
        // returns when a stray bracket ends the document: it gets empty documents forever.
        const bool has_second = parser.HandleNextDocument(size) && parser.HandleNextDocument(size);
        if (const auto& excess = size.excess())
            return refused(excess->what, yaml_place(where, excess->mark));
        if (has_second)
            return refused("has content after the first YAML document; keep only one document",
                           std::string(where));
        return YAML::Load(text);
    } catch (const YAML::Exception& fault) {
        return refused("is not valid YAML: " + fault.msg + std::string(syntax_advice),
                       yaml_place(where, fault.mark));
    }
}

}  // namespace quorate::agent
