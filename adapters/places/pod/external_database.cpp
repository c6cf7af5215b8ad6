#include "adapters/places/pod/external_database.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <ranges>

#include "adapters/base/url.hpp"
#include "adapters/config/vcluster/document.hpp"
#include "adapters/json/field.hpp"
#include "adapters/migration/kine_source.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::pod {
namespace {

constexpr const char* database_value = "controlPlane.backingStore.database.external";

bool is_mysql(std::string_view address) { return address.starts_with("mysql://"); }

}  // namespace

// kine reads an address of PostgreSQL as a URL. It gives one of MySQL to go-sql-driver, which
// decodes no password, and ends the password at the last @ before the last slash.
DatabaseLogin login_in(const std::string& data_source) {
    DatabaseLogin login{data_source, ""};
    std::string& address = login.address;
    const std::size_t scheme = address.find("://");
    if (scheme == address.npos) return login;
    const std::size_t user = scheme + 3;
    const bool mysql = is_mysql(address);
    const std::size_t at =
        address.rfind('@', mysql ? address.rfind('/') : address.find_first_of("/?", user));
    if (const std::size_t colon = address.find(':', user); at != address.npos && colon < at) {
        login.password = address.substr(colon + 1, at - colon - 1);
        address.erase(colon, at - colon);
        // Only in a parameter is a plus a space.
        if (!mysql)
            login.password = percent_decoded(boost::replace_all_copy(login.password, "+", "%2B"));
    }
    const std::size_t query = address.find('?');
    if (query == address.npos) return login;
    const std::string parameters = address.substr(query + 1);
    address.erase(query);
    for (const auto part : std::views::split(parameters, '&')) {
        const std::string_view parameter(part);
        if (constexpr std::string_view key = "password="; !mysql && parameter.starts_with(key))
            login.password = percent_decoded(parameter.substr(key.size()));
        else if (!mysql || parameter.starts_with("tls="))  // the others tune the driver of Go
            address += (address.size() == query ? "?" : "&") + std::string(parameter);
    }
    return login;
}

Result<std::unique_ptr<migration::Source>> open_external_database(
    const std::filesystem::path& values) {
    const std::string text = QUORATE_TRY(vcluster::read_text(values));
    const vcluster::Document document = QUORATE_TRY(vcluster::parse_yaml(text, values.string()));
    const nlohmann::json* found = document.find(database_value);
    const nlohmann::json database = found == nullptr ? nlohmann::json() : *found;
    const DatabaseLogin login = login_in(text_field(database, "/dataSource"));
    if (!is_mysql(login.address) && !login.address.starts_with("postgres://") &&
        !login.address.starts_with("postgresql://"))
        return refused(
            "names no PostgreSQL or MySQL to copy; upgrade with the vcluster.yaml that has this "
            "value, and with quorate.yaml after it",
            std::string(database_value) + ".dataSource");
    const sql::TlsFiles tls{text_field(database, "/caFile"), text_field(database, "/certFile"),
                            text_field(database, "/keyFile")};
    const auto open = is_mysql(login.address) ? sql::open_mariadb : sql::open_postgres;
    return migration::kine_source([=] { return open(login.address, login.password, tls); },
                                  "kine in " + without_secrets(login.address));
}

}  // namespace quorate::pod
