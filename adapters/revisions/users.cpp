#include "adapters/revisions/users.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include "adapters/base/files.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/snapshot_writer.hpp"

namespace quorate::revisions {
namespace {

// etcd knows this role without a record of it [etcd v3.4.23 auth/store.go UserGrantRole].
constexpr const char* root_role = "root";

// authpb.User [etcd v3.6.11 api/authpb/auth.proto].
struct UserFields {
    std::string password;
    std::set<std::string> roles;  // etcd searches them by bisection, so they must be sorted
    std::string options;
};

UserFields fields_of_user(std::string_view record) {
    UserFields user;
    disk::ProtoReader reader(record);
    for (disk::ProtoField field; reader.next(field);) {
        if (field.number == 2) user.password = field.bytes;
        if (field.number == 3) user.roles.emplace(field.bytes);
        if (field.number == 4) user.options = field.bytes;
    }
    return user;
}

std::string record_of_user(const std::string& name, const UserFields& user) {
    std::string record;
    const auto put = [&](std::uint64_t number, const std::string& bytes) {
        if (bytes.empty()) return;
        put_varint(record, number << 3 | 2);
        put_varint(record, bytes.size());
        record += bytes;
    };
    put(1, name);
    put(2, user.password);
    for (const std::string& role : user.roles)
        put(3, role);
    put(4, user.options);
    return record;
}

std::set<std::string> names_of_both(const std::map<std::string, std::string>& one,
                                    const std::map<std::string, std::string>& other) {
    std::set<std::string> names;
    for (const auto* all : {&one, &other})
        for (const auto& entry : *all)
            names.insert(entry.first);
    return names;
}

void take_auth_record(Users& found, std::string_view bucket, const disk::DbRecord& record) {
    if (bucket == "authUsers") found.users.emplace(record.key, record.value);
    if (bucket == "authRoles") found.roles.emplace(record.key, record.value);
    if (bucket != "auth") return;
    if (record.key == "authEnabled") found.enabled = record.value == "\1";
    if (record.key == "authRevision" && record.value.size() == 8)
        found.revision = disk::load_be64(record.value);
}

// Reads small buckets until no commit of etcd has come between. `take` fills a `Found`.
template <class Found, class Take>
Result<Found> read_running_buckets(const std::filesystem::path& db,
                                   std::initializer_list<std::string_view> buckets, Take take) {
    constexpr int attempts_max = 1000;
    auto file = QUORATE_TRY(disk::File::open(db));
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
        Found found;
        bool is_sound = true;
        for (const std::string_view bucket : buckets) {
            const auto read = disk::walk_running_db(
                file, {.bucket = bucket},
                [&](const disk::DbRecord& record) { take(found, bucket, record); });
            if (!read) return std::unexpected(read.error());
            is_sound = is_sound && *read != disk::PartRead::overwritten;
        }
        if (is_sound) return found;
    }
    return unavailable("changes faster than it can be read", db);
}

bool share_a_member(const std::filesystem::path& one, const std::filesystem::path& other) {
    const MemberKeys others = member_keys_in(other);
    return std::ranges::any_of(member_keys_in(one),
                               [&](const std::string& id) { return others.contains(id); });
}

AgentsUser agents_user_in(const Users& users) {
    const auto own = users.users.find(pki::client_name);
    if (own == users.users.end()) return AgentsUser::missing;
    return fields_of_user(own->second).roles.contains(root_role) ? AgentsUser::root
                                                                 : AgentsUser::without_root;
}

}  // namespace

Result<Users> read_users(const std::filesystem::path& db) {
    Users found;
    QUORATE_TRY(disk::walk_db_without(db, "key", [&](const disk::DbRecord& record) {
        take_auth_record(found, record.bucket, record);
    }));
    return found;
}

Result<Users> read_running_users(const std::filesystem::path& db) {
    return read_running_buckets<Users>(db, {"auth", "authUsers", "authRoles"}, take_auth_record);
}

MemberKeys member_keys_in(const std::filesystem::path& db) {
    const auto take = [](MemberKeys& keys, std::string_view, const disk::DbRecord& record) {
        keys.emplace(record.key);
    };
    return read_running_buckets<MemberKeys>(db, {"members", "members_removed"}, take)
        .value_or(MemberKeys{});
}

Result<UsersOfRestore> read_users_of_restore(const std::filesystem::path& snapshot,
                                             const std::filesystem::path& today) {
    const Users of_data = QUORATE_TRY(read_users(snapshot));
    const auto read = present(today) ? read_running_users(today) : Users{};
    if (!read && read.error().kind == FailureKind::unavailable)
        return std::unexpected(read.error());
    const Users own = read.value_or(Users{});
    return UsersOfRestore{
        of_data,
        own,
        {.enabled = of_data.enabled,
         .agents = agents_user_in(of_data),
         .enabled_today = own.enabled,
         .has_users_today = own.version() > 0,
         .agents_today = agents_user_in(own),
         .today_is_behind = of_data.version() > own.version() && share_a_member(snapshot, today)}};
}

Users after_step(Users users, AuthStep step) {
    if (step == AuthStep::keep) return users;
    ++users.revision;
    if (step == AuthStep::switch_off) {
        users.enabled = false;
        return users;
    }
    const auto [own, is_new] = users.users.try_emplace(pki::client_name);
    UserFields user = fields_of_user(own->second);
    if (is_new) user.options = "\x08\x01";  // no_password
    user.roles.insert(root_role);
    own->second = record_of_user(own->first, user);
    return users;
}

Result<void> take_auth_step(const std::filesystem::path& snapshot, AuthStep step,
                            const std::optional<Users>& kept) {
    if (step == AuthStep::keep && !kept) return {};
    const Users before = kept ? *kept : QUORATE_TRY(read_users(snapshot));
    const Users users = after_step(before, step);
    SnapshotWriter writer(snapshot);
    QUORATE_TRY(disk::walk_db(snapshot, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            writer.add(record.key, record.value);
        else if (record.bucket != "authUsers" && record.bucket != "authRoles")
            writer.keep(record);
    }));
    std::string revision;
    for (int shift = 56; shift >= 0; shift -= 8)
        revision += static_cast<char>(users.revision >> shift);
    writer.keep({"auth", "authRevision", revision});
    writer.keep({"auth", "authEnabled", std::string_view(users.enabled ? "\1" : "\0", 1)});
    for (const auto& [name, record] : users.users)
        writer.keep({"authUsers", name, record});
    for (const auto& [name, record] : users.roles)
        writer.keep({"authRoles", name, record});
    return writer.finish();
}

std::vector<UserChange> compare_users(const Users& restored, const Users& today) {
    using enum UserChange::Of;
    using enum UserChange::What;
    std::vector<UserChange> changes;
    for (const std::string& name : names_of_both(restored.users, today.users)) {
        if (!restored.users.contains(name) || !today.users.contains(name)) {
            changes.push_back({user, name, today.users.contains(name) ? lost : back});
            continue;
        }
        const UserFields then = fields_of_user(restored.users.at(name));
        const UserFields now = fields_of_user(today.users.at(name));
        if (then.password != now.password) changes.push_back({user, name, password});
        if (then.roles != now.roles) changes.push_back({user, name, roles});
    }
    for (const std::string& name : names_of_both(restored.roles, today.roles)) {
        if (!restored.roles.contains(name) || !today.roles.contains(name))
            changes.push_back({role, name, today.roles.contains(name) ? lost : back});
        else if (restored.roles.at(name) != today.roles.at(name))
            changes.push_back({role, name, permissions});
    }
    return changes;
}

}  // namespace quorate::revisions
