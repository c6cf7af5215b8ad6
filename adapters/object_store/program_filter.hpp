// Sends a stream of bytes through another program, such as age: its standard input and output.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

class ProgramFilter {
  public:
    // `command`: the program, looked for in PATH, and its arguments. Refused: it cannot be started.
    // `environment`: NAME=VALUE for each variable that differs from this process's.
    static Result<std::unique_ptr<ProgramFilter>> start(
        const std::vector<std::string>& command, Sink to,
        const std::vector<std::string>& environment = {});
    // Starts age, which decrypts with the key in this file.
    static Result<std::unique_ptr<ProgramFilter>> start_decryption(
        const std::filesystem::path& private_key, Sink to);
    ~ProgramFilter();  // ends the program

    Result<void> write(std::string_view bytes);
    // Refused: the program failed; the message has its first line of errors.
    Result<void> finish();

    // 128 + the signal if one ended the program. nullopt: its end has not been awaited.
    std::optional<int> exit_code() const;
    // The last line that is not indented among those that it wrote to standard error, with the
    // lines that follow it.
    std::string last_words() const;

  private:
    struct Parts;
    explicit ProgramFilter(std::unique_ptr<Parts> parts);

    std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::store
