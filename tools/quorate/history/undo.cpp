#include "tools/quorate/history/undo.hpp"

#include <algorithm>

#include "adapters/base/wording.hpp"
#include "tools/quorate/print/key_text.hpp"

namespace quorate::cli {

void RevisionUndo::add(const backup::KeyWrite& write) {
    if (write.revision > revision_) written_since_ += keys_.erase(std::string(write.key));
    if (write.revision != revision_) return;
    is_in_gap_ = is_in_gap_ || write.is_in_gap;
    if (write.creates) {
        ++created_;
        return;
    }
    ++replaced_;
    has_changes_ = has_changes_ || !write.deletes;
    if (names_each_key()) keys_.emplace(write.key);
    if (!common_prefix_) common_prefix_ = write.key;
    common_prefix_->erase(std::ranges::mismatch(*common_prefix_, write.key).in1,
                          common_prefix_->end());
}

std::string RevisionUndo::options() const {
    if (is_in_gap_) return "";
    const std::string before = " --revision " + std::to_string(revision_.value - 1);
    if (!names_each_key()) {
        // With --overwrite, a prefix would also take back the later writes to its other keys.
        const std::string prefix = common_prefix_.value_or("");
        return has_changes_ || prefix.empty() ? "" : " --prefix " + key_as_word(prefix) + before;
    }
    std::string named;
    for (const std::string& key : keys_)
        named += " --key " + key_as_word(key);
    return named.empty() ? "" : named + before + (has_changes_ ? " --overwrite" : "");
}

std::string RevisionUndo::exceptions() const {
    std::string text;
    if (created_ > 0)
        text +=
            "A restore does not delete what this revision has created: " + render_keys(created_) +
            ".\n";
    if (written_since_ > 0 && names_each_key())
        text += "Written again since, and so left as it is: " + render_keys(written_since_) + ".\n";
    return text;
}

}  // namespace quorate::cli
