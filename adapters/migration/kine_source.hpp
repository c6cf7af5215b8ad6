// kine's table in a database that other programs write to.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapters/migration/source.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::migration {

// `connect`: opens another connection with the right to write. `name`: Source::name.
// Refused: there is no table of kine, or this user could not close and reopen it.
Result<std::unique_ptr<Source>> kine_source(
    std::function<Result<std::unique_ptr<sql::Connection>>()> connect, std::string name);

}  // namespace quorate::migration
