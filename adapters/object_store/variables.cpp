#include "adapters/object_store/variables.hpp"

#include <cstdlib>

#include "adapters/base/files.hpp"
#include "adapters/base/typed_text.hpp"

namespace quorate::store {

namespace fs = std::filesystem;

Result<std::string> read_secret(const fs::path& file) {
    auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("does not exist; correct its name, or put the file there", file);
    text->resize(text->find_last_not_of(" \t\r\n") + 1);
    return std::string(without_byte_order_mark(*text));
}

Result<Variables> Variables::read() {
    Variables variables;
    variables.directory_ = variables.get("QUORATE_STORE_SECRETS_DIR");
    if (variables.directory_.empty()) return variables;
    const auto names = QUORATE_TRY(names_in(variables.directory_));
    for (const std::string& name : names) {
        const fs::path file = variables.directory_ / name;
        // Kubernetes keeps the versions of a Secret in directories beside the files.
        if (std::error_code error; !fs::is_regular_file(file, error)) continue;
        auto value = read_secret(file);
        if (!value && present(file)) return std::unexpected(value.error());
        if (value && !value->empty()) variables.files_[name] = std::move(*value);
    }
    return variables;
}

std::string Variables::get(const std::string& name, const std::string& otherwise) const {
    if (const auto found = files_.find(name); found != files_.end()) return found->second;
    const char* value = std::getenv(name.c_str());
    return value == nullptr || *value == '\0' ? otherwise : value;
}

fs::path Variables::file(const std::string& name) const {
    return files_.contains(name) ? directory_ / name : fs::path();
}

fs::path Variables::certificates(const std::string& name) const {
    const std::string value = get(name);
    return value.find("-----BEGIN") == std::string::npos ? fs::path(value) : file(name);
}

}  // namespace quorate::store
