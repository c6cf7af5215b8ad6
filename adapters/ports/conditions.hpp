// The present state of a replica and its cluster, published as conditions of its pod for people and
// `kubectl wait`. Notices report steps; conditions report the resulting state. Nothing in Quorate
// depends on them.
#pragma once

#include <string>
#include <vector>

namespace quorate {

// In the terms of Kubernetes' API conventions, "Typical status properties".
struct Condition {
    enum class Status { yes, no, unknown };
    std::string type;  // one word in camel case, without a domain: "Member"
    Status status = Status::unknown;
    std::string reason;   // the same form: "Learner"
    std::string message;  // one line

    bool operator==(const Condition&) const = default;
};

class Conditions {
  public:
    virtual ~Conditions() = default;
    // Takes all conditions at each call. Never blocks and never fails: earlier conditions that are
    // not published yet are dropped.
    virtual void are(std::vector<Condition> now) = 0;
};

}  // namespace quorate
