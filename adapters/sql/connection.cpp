#include "adapters/sql/connection.hpp"

#include <optional>

namespace quorate::sql {

Result<std::int64_t> Connection::number(const std::string& statement) {
    std::optional<std::int64_t> first;
    QUORATE_TRY(run(statement, [&](const Row& row) {
        if (!first) first = row.number(0);
    }));
    return first.value_or(0);
}

Result<std::vector<std::string>> Connection::texts(const std::string& statement) {
    std::vector<std::string> found;
    QUORATE_TRY(run(statement, [&](const Row& row) { found.emplace_back(row.bytes(0)); }));
    return found;
}

}  // namespace quorate::sql
