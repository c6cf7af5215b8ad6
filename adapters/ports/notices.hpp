// Messages to people about what happens in a cluster. Kubernetes shows them as Events. Nothing in
// Quorate depends on them.
#pragma once

#include <string>

namespace quorate {

struct Notice {
    enum class Kind { normal, warning };
    enum class About { replica, cluster };
    Kind kind = Kind::normal;
    About about = About::replica;
    std::string reason;  // one word in camel case: "RemovingMember"
    std::string text;    // one line

    bool operator==(const Notice&) const = default;
};

class Notices {
  public:
    virtual ~Notices() = default;
    // Never blocks and never fails: a notice that cannot be published in time is dropped.
    virtual void report(Notice notice) = 0;
};

}  // namespace quorate
