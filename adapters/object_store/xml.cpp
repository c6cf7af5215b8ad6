#include "adapters/object_store/xml.hpp"

#include <expat.h>

#include <algorithm>
#include <memory>

namespace quorate::store {
namespace {

struct XmlReader {
    XML_Parser parser;
    std::vector<XmlElement> open = {};  // the document, its root, and so on to the current element
    std::size_t elements = 0;

    static XmlReader& of(void* data) { return *static_cast<XmlReader*>(data); }
    void stop() const { XML_StopParser(parser, XML_FALSE); }
};

void on_start(void* data, const XML_Char* name, const XML_Char**) {
    XmlReader& reader = XmlReader::of(data);
    reader.open.push_back({name, "", {}});
    if (reader.open.size() > xml_depth_max || ++reader.elements > xml_elements_max) reader.stop();
}

void on_end(void* data, const XML_Char*) {
    std::vector<XmlElement>& open = XmlReader::of(data).open;
    XmlElement ended = std::move(open.back());
    open.pop_back();
    open.back().children.push_back(std::move(ended));
}

void on_text(void* data, const XML_Char* text, int size) {
    XmlReader::of(data).open.back().text.append(text, static_cast<std::size_t>(size));
}

void on_document_type(void* data, const XML_Char*, const XML_Char*, const XML_Char*, int) {
    XmlReader::of(data).stop();
}

}  // namespace

const XmlElement& XmlElement::child(std::string_view wanted) const {
    static const XmlElement none;
    const auto found = std::find_if(children.begin(), children.end(),
                                    [&](const XmlElement& one) { return one.name == wanted; });
    return found == children.end() ? none : *found;
}

XmlElement parse_xml(std::string_view text) {
    // While it completes an upload, S3 sends spaces, which XML forbids before the declaration.
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (text.empty() || text.size() > xml_bytes_max) return {};
    const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate(nullptr),
                                                                         XML_ParserFree);
    if (!parser) return {};
    XmlReader reader{parser.get()};
    reader.open.emplace_back();
    XML_SetUserData(parser.get(), &reader);
    XML_SetElementHandler(parser.get(), on_start, on_end);
    XML_SetCharacterDataHandler(parser.get(), on_text);
    XML_SetStartDoctypeDeclHandler(parser.get(), on_document_type);
    if (XML_Parse(parser.get(), text.data(), static_cast<int>(text.size()), 1) != XML_STATUS_OK)
        return {};
    return std::move(reader.open.front().children.front());
}

}  // namespace quorate::store
