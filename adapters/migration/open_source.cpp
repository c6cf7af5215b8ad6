#include "adapters/migration/open_source.hpp"

#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "adapters/backup/member.hpp"
#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/password_file.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/kine_source.hpp"
#include "adapters/migration/stopped_etcd.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::migration {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view sqlite = "sqlite:";

Result<std::unique_ptr<Source>> open_file(const fs::path& file) {
    std::error_code error;
    if (!fs::is_regular_file(file, error)) return refused("no such file", file);
    return kine_source([file] { return sql::open_sqlite(file, sql::Access::write); },
                       "kine in " + file.string());
}

using OpenServer = Result<std::unique_ptr<sql::Connection>>(const std::string& address,
                                                            const std::string& password);
Result<std::unique_ptr<Source>> open_server(const MigrationSource& source, OpenServer& open) {
    const std::string password =
        source.password_file.empty() ? "" : QUORATE_TRY(read_password(source.password_file));
    return kine_source(
        [address = source.place, password, &open] { return open(address, password); },
        "kine in " + source.place.substr(0, source.place.find('?')));
}

Result<std::unique_ptr<Source>> open_etcd(const MigrationSource& source, const fs::path& scratch) {
    auto member =
        backup::member_at(source.place, {source.keys, source.user, source.password_file}, scratch);
    if (!member) return tl::unexpected(member.error());
    return etcd_source(member->client, "etcd at " + source.place,
                       EtcdInUse{*member->port, scratch});
}

// Of etcd itself, of vCluster, or of k3s at any of its three levels.
Result<std::unique_ptr<Source>> open_directory(const MigrationSource& source,
                                               const fs::path& scratch, const fs::path& etcd) {
    const fs::path directory = source.place;
    std::vector<std::string> stores;
    if (present(directory / "member")) stores.push_back(directory);
    for (const fs::path& at : {directory, directory / "db", directory / "server/db"}) {
        if (present(at / "state.db"))
            stores.push_back(std::string(sqlite) + (at / "state.db").string());
        if (present(at / "etcd/member")) stores.push_back(at / "etcd");
    }
    if (stores.empty()) return refused("contains neither a state.db nor etcd data", directory);
    if (stores.size() > 1)
        return refused("contains more than one store; specify the current one: " + stores[0] +
                           " or " + stores[1],
                       directory);
    if (stores[0].starts_with(sqlite)) return open_file(stores[0].substr(sqlite.size()));
    return stopped_etcd(stores[0], etcd, scratch, source.give_up);
}

}  // namespace

Result<std::unique_ptr<Source>> open_source(const MigrationSource& source, const fs::path& scratch,
                                            const fs::path& etcd) {
    const std::string& place = source.place;
    const bool is_etcd = place.starts_with("https://") || place.starts_with("http://");
    if (!is_etcd && !source.user.empty())
        return refused("is for an etcd; the user of a database is part of its address", "--user");
    if (place.starts_with(sqlite)) {
        const std::size_t begin = place.starts_with("sqlite://") ? 9 : sqlite.size();
        return open_file(place.substr(begin, place.find('?') - begin));
    }
    if (has_password(place))
        return refused(
            "contains a password, which other users of this machine can see; use --password-file",
            without_secrets(place));
    if (place.starts_with("postgres://") || place.starts_with("postgresql://"))
        return open_server(source, sql::open_postgres);
    if (place.starts_with("mysql://")) return open_server(source, sql::open_mariadb);
    if (is_etcd) return open_etcd(source, scratch);
    if (std::error_code error; fs::is_directory(place, error)) {
        if (::access(place.c_str(), X_OK) != 0) return failed("read", errno, place);
        return open_directory(source, scratch, etcd);
    }
    if (present(place)) return refused("is a file; did you mean sqlite:" + place + "?", place);
    return refused(std::string("is not a valid source; specify ") + migration_source_help,
                   without_secrets(place));
}

Result<std::vector<Loss>> agreed_losses(Source& source, const Consent& consent) {
    auto losses = source.losses();
    if (!losses) return losses;
    if (auto agreed = check_consent(*losses, consent, source.name()); !agreed)
        return tl::unexpected(agreed.error());
    return losses;
}

Result<void> must_take_writes(Source& source, const MigrationSource& place) {
    if (!QUORATE_TRY(source.is_closed())) return {};
    // An etcd is closed by the same alarm that it raises itself for damage.
    const std::string doubt = place.place.starts_with("http")
                                  ? "; if this etcd was never migrated, its members have "
                                    "inconsistent data: repair it first"
                                  : "";
    return refused(
        "refuses writes, probably because it was migrated; to use it again: quorate migrate "
        "abort " +
            as_word(place.place) + doubt,
        source.name());
}

void add_surroundings(MigrationRequest& request) {
    std::error_code error;
    request.directory = fs::current_path(error);
    for (const std::string& variable : whole_environment())
        for (const char* prefix : {"PG", "MYSQL_", "MARIADB_", "SSL_CERT_", "KRB5", "HOME="})
            if (variable.starts_with(prefix)) request.environment.push_back(variable);
}

void take_surroundings(const MigrationRequest& request) {
    std::error_code ignored;  // only relative paths in the address of a database depend on it
    fs::current_path(request.directory, ignored);
    for (const std::string& variable : request.environment) {
        const std::size_t equals = variable.find('=');
        ::setenv(variable.substr(0, equals).c_str(), variable.substr(equals + 1).c_str(), 1);
    }
}

MigrationSource with_absolute_paths(MigrationSource source) {
    std::error_code error;
    for (std::string* path : {&source.keys, &source.password_file})
        if (!path->empty()) *path = fs::absolute(*path, error);
    std::string& place = source.place;
    if (place.starts_with(sqlite) && !place.starts_with("sqlite:/"))
        place = std::string(sqlite) + fs::absolute(place.substr(sqlite.size()), error).string();
    else if (fs::is_directory(place, error))
        place = fs::absolute(place, error);
    return source;
}

}  // namespace quorate::migration
