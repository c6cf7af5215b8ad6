// The one reader of XML, for the answers of S3 and of its token service. It uses Expat, which is
// not recursive, and limits depth and size, because the answers are not trusted.
//
//     const XmlElement answer = parse_xml(body);
//     if (answer.name == "Error") code = answer.child("Code").text;
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::store {

// The largest answer is a page of 1,000 objects. Each has a key of up to 1,024 bytes, which are
// three times as many when escaped, and about ten elements.
inline constexpr std::size_t xml_bytes_max = std::size_t{8} << 20;
inline constexpr std::size_t xml_elements_max = 100'000;
inline constexpr std::size_t xml_depth_max = 16;

struct XmlElement {
    std::string name;
    std::string text;
    std::vector<XmlElement> children;

    // The first child of this name; an empty element if there is none.
    const XmlElement& child(std::string_view wanted) const;
};

// Returns the root. Returns an empty element if `text` is not XML, exceeds a limit, or declares a
// document type, whose entities could expand without bound.
XmlElement parse_xml(std::string_view text);

}  // namespace quorate::store
