#include "adapters/migration/open_source.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "adapters/backup/member.hpp"
#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/kine_source.hpp"
#include "adapters/migration/stopped_etcd.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/sql/connection.hpp"

namespace quorate::migration {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view sqlite = "sqlite:";

fs::path sqlite_file(const std::string& place) {
    const std::size_t begin = place.starts_with("sqlite://") ? 9 : sqlite.size();
    return place.substr(begin, place.find('?') - begin);
}

bool is_denied(const fs::path& path, int mode) {
    return ::access(path.c_str(), mode) != 0 && errno == EACCES;
}

// Refused: this user lacks a right. `paths`: `path` and what else needs `rights`, as shell words.
std::unexpected<Failure> lacks_rights(const std::string& doing, const fs::path& path,
                                      const std::string& rights, const std::string& paths) {
    const passwd* known = ::getpwuid(::getuid());
    const std::string user = known != nullptr ? known->pw_name : std::to_string(::getuid());
    std::string closed;
    for (fs::path up = path.parent_path(); is_denied(up, X_OK) && up.has_relative_path();
         up = up.parent_path())
        closed.insert(0, " " + as_word(up));
    const std::string grant = "setfacl -m u:" + user + ":";
    return refused(
        "the migration runs as the user " + user + ", and cannot " + doing +
            "; to allow it, run as root: " + (closed.empty() ? "" : grant + "x" + closed + " && ") +
            grant + rights + " " + paths,
        path);
}

// SQLite would open it for reading only, and the migration would fail when it closes the source.
Result<void> check_writable(const fs::path& file) {
    const fs::path folder = file.has_parent_path() ? file.parent_path() : ".";
    if (is_denied(folder, W_OK) ||
        std::ranges::any_of(std::array{"", "-wal", "-shm"},
                            [&](auto end) { return is_denied(file.string() + end, R_OK | W_OK); }))
        return lacks_rights("write this database and its directory", file, "rwX",
                            as_word(folder) + " " + as_word(file) + "*");
    if (::access(file.c_str(), W_OK) != 0 && errno == EROFS) return failed("write", errno, file);
    return {};
}

Result<std::unique_ptr<Source>> open_file(const fs::path& file) {
    QUORATE_TRY(check_writable(file));
    std::error_code error;
    if (!fs::is_regular_file(file, error)) return refused("no such file", file);
    return kine_source([file] { return sql::open_sqlite(file, sql::Access::write); },
                       "kine in " + file.string());
}

// Under sudo, HOME is root's directory. libpq fails if it may not look for a certificate there.
void forget_closed_home() {
    if (const char* home = std::getenv("HOME"); home != nullptr && is_denied(home, X_OK))
        ::unsetenv("HOME");
}

using OpenServer = Result<std::unique_ptr<sql::Connection>>(const std::string& address,
                                                            const std::string& password,
                                                            const sql::TlsFiles& tls);

Result<sql::TlsFiles> tls_files_in(const fs::path& keys) {
    sql::TlsFiles tls;
    if (keys.empty()) return tls;
    if (present(keys / "ca.crt")) tls.ca = keys / "ca.crt";
    if (present(keys / "client.crt")) tls = {tls.ca, keys / "client.crt", keys / "client.key"};
    if (tls.any()) return tls;
    return refused("has neither ca.crt nor client.crt; name another folder with --cert-dir", keys);
}

Result<std::unique_ptr<Source>> open_server(const MigrationSource& source, OpenServer& open) {
    forget_closed_home();
    const std::string password =
        source.password_file.empty() ? "" : QUORATE_TRY(read_password(source.password_file));
    const sql::TlsFiles tls = QUORATE_TRY(tls_files_in(source.keys));
    return kine_source(
        [address = source.place, password, tls, &open] { return open(address, password, tls); },
        "kine in " + source.place.substr(0, source.place.find('?')));
}

Result<std::unique_ptr<Source>> open_etcd(const MigrationSource& source, const fs::path& scratch) {
    auto member =
        backup::member_at(source.place, {source.keys, source.user, source.password_file}, scratch);
    if (!member) return std::unexpected(member.error());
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
        if (revisions::kine_database_is_present(at / "state.db"))
            stores.push_back(std::string(sqlite) + (at / "state.db").string());
        if (present(at / "etcd/member")) stores.push_back(at / "etcd");
    }
    if (stores.empty()) return refused("contains neither a state.db nor etcd data", directory);
    if (stores.size() > 1)
        return refused("contains more than one store; specify the current one: " + stores[0] +
                           " or " + stores[1],
                       directory);
    if (stores[0].starts_with(sqlite)) return open_file(stores[0].substr(sqlite.size()));
    return stopped_etcd(stores[0], etcd, scratch, source.accepted_losses);
}

}  // namespace

Result<std::unique_ptr<Source>> open_source(const MigrationSource& source, const fs::path& scratch,
                                            const fs::path& etcd) {
    const std::string& place = source.place;
    const bool is_etcd = place.starts_with("https://") || place.starts_with("http://");
    if (!is_etcd && !source.user.empty())
        return refused("is for an etcd; the user of a database is part of its address", "--user");
    if (place.starts_with(sqlite)) return open_file(sqlite_file(place));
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

bool is_directory_of_running_etcd(const MigrationSource& source) {
    return source.place.starts_with('/') &&
           std::ranges::any_of(std::array{".", "etcd", "db/etcd", "server/db/etcd"}, [&](auto at) {
               return disk::db_in_use(fs::path(source.place) / at).value_or(false);
           });
}

Result<void> check_password_is_readable(const MigrationSource& source) {
    const std::string& file = source.password_file;
    if (is_pipe(file))
        return refused("is a pipe, and a migration reads its password again; give a file", file);
    if (!is_denied(file, R_OK)) return {};
    return lacks_rights("read this file", file, "r", as_word(file));
}

SourceFiles files_of(const MigrationSource& source) {
    SourceFiles files;
    if (source.place.starts_with(sqlite)) files.store = sqlite_file(source.place);
    if (source.place.starts_with('/')) files.store = source.place;
    for (const std::string& path : {source.keys, source.password_file})
        if (!path.empty()) files.credentials.emplace_back(path);
    return files;
}

Result<std::vector<Loss>> agreed_losses(Source& source, const Consent& consent) {
    auto losses = source.losses();
    if (!losses) return losses;
    if (auto agreed = check_consent(*losses, consent, source.name()); !agreed)
        return std::unexpected(agreed.error());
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
