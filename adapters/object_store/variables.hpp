// The variables that configure stores, such as AWS_ACCESS_KEY_ID, as they are at one moment.
//
// A process cannot see changes of its environment. So QUORATE_STORE_SECRETS_DIR may name a
// directory with a file for each variable, as a mounted Kubernetes Secret is. Its files override
// the environment, and stores read them again while they run.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "adapters/base/result.hpp"

namespace quorate::store {

class Variables {
  public:
    // A missing directory counts as an empty one. Fails if a file in it cannot be read.
    static Result<Variables> read();

    // The content of the file without white space at its end, or else the environment's value. An
    // empty value counts as not set.
    std::string get(const std::string& name, const std::string& otherwise = "") const;

    // The file of this name in the directory; empty: there is none.
    std::filesystem::path file(const std::string& name) const;

    // The file with trusted authorities that this variable names. If the variable's own file holds
    // certificates instead of a path, it is that file. Empty: the variable is not set.
    std::filesystem::path certificates(const std::string& name) const;

    // The contents of the directory's files, by name.
    const std::map<std::string, std::string>& files() const { return files_; }

  private:
    std::filesystem::path directory_;
    std::map<std::string, std::string> files_;
};

// A token or another secret that is the whole content of a file, without white space at its end.
Result<std::string> read_secret(const std::filesystem::path& file);

}  // namespace quorate::store
