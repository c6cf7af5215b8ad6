#include "tools/quorate/server/replacement.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cinttypes>
#include <cstdio>
#include <iostream>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/lock_holders.hpp"
#include "adapters/base/number.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/migration/former_store.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/beginning.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/user/acting_user.hpp"

namespace quorate::cli {
namespace {

using migration::FormerStore;

// The store, with root's rights while this exists, unless the acting user could redirect its path.
class HeldStore {
  public:
    explicit HeldStore(const std::string& place) {
        const SystemUser user{::geteuid(), ::getegid()};
        const std::filesystem::path database = FormerStore::database_of(place);
        // The ACL that `migrate plan` asks for does not show in owners and modes.
        if (::access(database.parent_path().c_str(), W_OK) != 0) root_.emplace();
        if (can_redirect(user, walk_path(database))) root_.reset();
        store_.emplace(place);
    }
    const FormerStore& operator*() const { return *store_; }
    const FormerStore* operator->() const { return &*store_; }

  private:
    std::optional<AsRoot> root_;
    std::optional<FormerStore> store_;
};

std::filesystem::path note_of_first_data(const machine::Layout& layout) {
    return layout.cluster() / "first-data";
}

Result<std::optional<LogEnd>> parse_log_end(const std::string& text) {
    if (text.empty()) return std::nullopt;
    LogEnd end;
    char more = 0;
    if (std::sscanf(text.c_str(), "%16" SCNx64 "-%19" SCNu64 "-%19" SCNu64 "%c", &end.cluster.value,
                    &end.last.term.value, &end.last.index.value, &more) == 3)
        return end;
    return refused("is not what the first server has printed; repeat its command to see that again",
                   "--replaces " + text);
}

// Of a store that is no etcd, it is empty.
Result<DiskReport> examine_former_member(const FormerStore& store) {
    DiskReport report;
    if (!store.is_etcd()) return report;
    const PathWalk walk = walk_path(store.folder() / "etcd");
    if (walk.end && walk.entries.back().st_uid != ::geteuid())
        return refused("belongs to user " + name_of_user(walk.entries.back().st_uid) +
                           "; stop its etcd, and run: sudo chown -R " + name_of_user(::geteuid()) +
                           ": " + as_word(*walk.end),
                       *walk.end);
    QUORATE_TRY(disk::examine_etcd(store.data(), report));
    return report;
}

// Those could go on without this member. The join of their machines would notice that, but later.
Result<void> check_other_members_are_stopped(const DiskReport& report) {
    for (const ListedMember& member : report.members)
        for (const std::string& listed : member.peer_urls)
            if (const auto url = etcd::parse_url(listed);
                url && member.id != report.member_id &&
                servers::try_port(url->host, parse_number<std::uint16_t>(url->port).value_or(0)) ==
                    servers::PortState::open)
                return refused("its port at " + listed +
                                   " is open; stop all members, and run this command on the "
                                   "machine that you stop last",
                               "member " + member.name);
    return {};
}

// The acting user may not reach the store, and root writes nothing in that user's directory.
Result<FileDescriptor> close_and_copy_store(const ServerArguments& arguments) {
    const auto etcd = QUORATE_TRY(process::find_etcd(arguments.options.etcd));
    const HeldStore store(arguments.datastore);
    QUORATE_TRY(store->close());
    const Scratch copy(scratch_path(store->folder(), "copy"));
    QUORATE_TRY(store->copy(copy.path(), etcd.path));
    FileDescriptor file(::open(copy.path().c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return failed("open", errno, copy.path());
    return file;
}

}  // namespace

Result<void> check_root_may_write(const std::string& place) {
    if (::geteuid() != 0) return {};
    const uid_t caller = caller_of_sudo().value_or(SystemUser{}).user;
    for (const struct stat& entry : walk_path(FormerStore::database_of(place)).entries)
        if (entry.st_uid != 0 && entry.st_uid != caller && !S_ISREG(entry.st_mode))
            return refused("user " + name_of_user(entry.st_uid) +
                               " can change where this path leads, so root does not write there; "
                               "stop the store, and move it to a directory of root",
                           place);
    return {};
}

Result<void> settle_former_store(const ServerArguments& arguments, const machine::Layout& layout) {
    const std::string& place = arguments.datastore;
    if (place.empty()) return {};
    if (!place.starts_with("sqlite:") && !place.starts_with('/'))
        return refused(
            "must be sqlite://PATH, or a data directory such as /var/lib/rancher/k3s; "
            "docs/migration.md has the way from other stores",
            "--datastore-endpoint");
    if (arguments.replaces.empty() && (!arguments.founds || !arguments.options.doors.empty()))
        return refused(
            "needs --cluster-init without --server; to join, run the command that the first server "
            "has printed",
            "--datastore-endpoint");
    FormerStoreFacts facts{.is_server = has_server(layout),
                           .began_with_it = began_with_former_store(arguments, layout)};
    facts.copied = QUORATE_TRY(parse_log_end(arguments.replaces));

    const HeldStore store(place);
    QUORATE_TRY(check_root_may_write(place));
    if (::access(store->folder().c_str(), X_OK) != 0 && errno == EACCES)
        return failed("read", errno, store->folder());
    const std::filesystem::path data = store->data();
    const DiskReport member = QUORATE_TRY(examine_former_member(*store));
    const auto users = lock_holders_of_file(store->is_etcd() ? data / "member/snap/db" : data);
    facts.state = store->state();
    facts.is_in_use = member.in_use || !users.empty();
    if (member.shape == DiskShape::whole) facts.own = LogEnd{member.cluster_id, member.last};
    switch (former_store_step(facts)) {
        case FormerStoreStep::none:
            return {};
        case FormerStoreStep::close_and_copy:  // stage_former_store(), after all other checks
            if (store->is_etcd() && !facts.own)
                return refused(
                    "is damaged; begin on another server, and see quorate check --data " +
                        as_word(data),
                    data);
            return check_other_members_are_stopped(member);
        case FormerStoreStep::close_and_mark:
            QUORATE_TRY(store->close());
            // etcd may have started since it was examined.
            if (facts.state == FormerStoreState::open &&
                QUORATE_TRY(disk::db_in_use(store->data())))
                break;
            QUORATE_TRY(store->mark_as_replaced());
            std::cout << "the old store can no longer start; its data is kept in "
                      << store->data().string() << std::endl;
            return {};
        case FormerStoreStep::refuse_in_use:
            break;
        case FormerStoreStep::refuse_absent:
            return refused(
                facts.copied
                    ? "has no etcd; on a new machine, leave --datastore-endpoint and --replaces out"
                    : "has no database; check the path",
                place);
        case FormerStoreStep::refuse_outdated:
            return refused(
                "was replaced by a cluster, and lacks its writes; join that cluster, or found one "
                "--from its backup. To give those writes up, first run: sudo quorate migrate "
                "abort " +
                    as_word(place),
                data);
        case FormerStoreStep::refuse_not_copied:
            return refused(
                "is not what this server's cluster holds, and stays as it is; leave "
                "--datastore-endpoint out, or first run quorate server uninstall",
                data);
        case FormerStoreStep::refuse_incomparable:
            return refused(
                "is no readable member of the etcd that was copied; if its data is not needed, "
                "move it away, and leave --datastore-endpoint and --replaces out",
                data);
        case FormerStoreStep::refuse_ahead:
            return refused(
                "has a later log than the member that was copied, so the new cluster may lack "
                "writes; run sudo quorate server uninstall --alone on each of its servers, and "
                "then here: sudo quorate server install --cluster-init --datastore-endpoint " +
                    as_word(place),
                data);
    }
    return refused(
        "is in use" + (users.empty() ? "" : " by " + users.front()) + "; stop that first", data);
}

Result<std::string> etcd_for_former_store(const ServerArguments& arguments,
                                          const machine::Layout& layout) {
    if (arguments.datastore.empty() || !arguments.founds || has_server(layout) ||
        !arguments.options.etcd.empty())
        return arguments.options.etcd;
    const DiskReport member = QUORATE_TRY(examine_former_member(*HeldStore(arguments.datastore)));
    for (const process::EtcdBinary& bundled : process::bundled_etcds())
        if (member.cluster_version.starts_with(minor_text(bundled.version) + "."))
            return minor_text(bundled.version);
    return "";
}

Result<void> stage_former_store(const ServerArguments& arguments, const machine::Layout& filled) {
    if (arguments.datastore.empty()) return {};
    const auto write = [&](const std::filesystem::path& to) -> Result<void> {
        const FileDescriptor copy = QUORATE_TRY(close_and_copy_store(arguments));
        const auto writer = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
        QUORATE_TRY(
            read_in_parts(copy, to, [&](std::string_view part) { return writer->write(part); }));
        return writer->finish();
    };
    const auto newest = stage_copy_as_beginning(filled, arguments.datastore, write);
    if (!newest) {
        if (const HeldStore store(arguments.datastore); store->state() == FormerStoreState::closed)
            if (const auto opened = store->reopen(); !opened) warn(text_of(opened.error()));
        return std::unexpected(newest.error());
    }
    std::cout << "copied " << arguments.datastore << " up to revision " << newest->value
              << std::endl;
    return replace_file(note_of_first_data(filled),
                        FormerStore::database_of(arguments.datastore).string());
}

bool began_with_former_store(const ServerArguments& arguments, const machine::Layout& layout) {
    return !arguments.datastore.empty() &&
           read_file(note_of_first_data(layout)).value_or(std::nullopt) ==
               FormerStore::database_of(arguments.datastore).string();
}

Result<std::string> options_for_other_members(const ServerArguments& arguments) {
    if (arguments.datastore.empty()) return "";
    const HeldStore store(arguments.datastore);
    if (!store->is_etcd()) return "";
    const DiskReport member = QUORATE_TRY(examine_former_member(*store));
    return " --datastore-endpoint " + as_word(arguments.datastore) + " --replaces " +
           hex(MemberId{member.cluster_id.value}) + "-" + std::to_string(member.last.term.value) +
           "-" + std::to_string(member.last.index.value);
}

// On other ports, the cluster may be for other clients than k3s.
Result<void> check_no_store_is_overlooked(const ServerArguments& arguments,
                                          const machine::Layout& layout) {
    const std::uint16_t usual = servers::Ports(servers::default_port_base).door;
    const auto is_elsewhere = [&](const std::string& named) {
        const auto door = servers::parse_door(named, usual);
        return !door || door->port != usual;
    };
    // A server that is not installed yet may be that of a command which was killed.
    if (!arguments.datastore.empty() || (has_server(layout) && is_installed(layout)) ||
        awaits_rejoining(layout) ||
        (arguments.port_base != 0 && arguments.port_base != servers::default_port_base) ||
        std::ranges::any_of(arguments.options.doors, is_elsewhere))
        return {};
    for (const Distribution& one : distributions()) {
        if (one.data_dir.empty()) continue;
        const HeldStore store(one.data_dir);
        if (store->state() == FormerStoreState::closed)
            return refused(
                "was closed by a command that has not ended; repeat that command, or run: sudo "
                "quorate migrate abort " +
                    one.data_dir,
                store->data());
        if (store->state() == FormerStoreState::open && store->is_etcd())
            return refused("is the etcd of " + one.name +
                               ", which starts it on the same ports whatever its flags say; "
                               "replace it with --datastore-endpoint as in docs/servers/k3s.md, or "
                               "run beside it with --port-base 12379",
                           store->data());
    }
    return {};
}

}  // namespace quorate::cli
