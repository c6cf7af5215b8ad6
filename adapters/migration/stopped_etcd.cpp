#include "adapters/migration/stopped_etcd.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/files.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/seed/stopped_member.hpp"

namespace quorate::migration {
namespace {

namespace fs = std::filesystem;

constexpr const char* placeholder_text =
    "Quorate has migrated this etcd; its data is in member.migrated.\n"
    "Keep this file: without it etcd would start empty.\n"
    "To use the data again: quorate migrate abort DIRECTORY\n";

Result<void> must_be_stopped(const fs::path& data) {
    if (std::error_code error; fs::is_regular_file(data / "member", error)) return {};
    const auto busy = disk::db_in_use(data);
    if (!busy) return std::unexpected(busy.error());
    if (*busy)
        return refused("is in use by a running etcd; stop it, or migrate from its URL", data);
    return {};
}

class StoppedEtcd final : public Source {
  public:
    StoppedEtcd(fs::path data, fs::path etcd, fs::path scratch, Consent consent)
        : data_(std::move(data)),
          etcd_(std::move(etcd)),
          scratch_(std::move(scratch)),
          consent_(std::move(consent)) {}

    std::string name() const override { return "etcd in " + data_.string(); }

    Result<Revision> copy(const fs::path& to) override {
        copied_ = stamps_of({member_ / "snap/db"});
        const auto newest = replay(to);
        if (newest) newest_ = *newest;
        return newest;
    }

    Result<News> news(Span) override { return {}; }

    Result<Revision> close() override {
        if (!is_placeholder(member_)) {
            if (auto stopped = must_be_stopped(data_); !stopped)
                return std::unexpected(stopped.error());
            if (auto made = replace_file(migrated_, placeholder_text); !made)
                return std::unexpected(made.error());
            if (auto moved = exchange(); !moved) return std::unexpected(moved.error());
        }
        return closed_at();
    }

    Result<Revision> closed_at() override {
        // etcd writes to its database at every start.
        if (stamps_of({migrated_ / "snap/db"}) != copied_)
            return refused("etcd was started after its data was copied; migrate it again", name());
        return newest_;
    }

    Result<void> reopen() override {
        if (is_placeholder(member_))
            if (auto moved = exchange(); !moved) return moved;
        if (is_placeholder(migrated_) && ::unlink(migrated_.c_str()) != 0)
            return failed("delete", errno, migrated_);
        return {};
    }

    Result<bool> is_closed() override { return is_placeholder(member_); }

    Result<std::vector<Loss>> losses() override {
        if (is_placeholder(member_)) return {};  // closed_at() shows that it is as it was copied
        return agent::losses_of_files(data_);
    }

  private:
    static bool is_placeholder(const fs::path& path) {
        std::error_code error;
        return fs::is_regular_file(path, error);
    }

    // After a crash the last writes are only in the log, so the database alone is not enough.
    Result<Revision> replay(const fs::path& to) const {
        const Scratch work(scratch_ / "replay");
        const auto member = agent::member_of_files(data_, etcd_, work.path(), consent_);
        if (!member) return std::unexpected(member.error());
        if (member->client) return etcd_source(member->client, name())->copy(to);
        std::error_code error;
        fs::copy_file(member->snapshot, to, fs::copy_options::overwrite_existing, error);
        if (error) return failed("write", error.value(), to);
        if (auto left = revisions::leave_former_cluster(to); !left)
            return std::unexpected(left.error());
        const auto content = revisions::read_content(to);
        if (!content) return std::unexpected(content.error());
        return content->revision;
    }

    Result<void> exchange() const { return exchange_durably(member_, migrated_); }

    const fs::path data_;
    const fs::path etcd_;
    const fs::path scratch_;
    const Consent consent_;
    const fs::path member_ = data_ / "member";
    const fs::path migrated_ = data_ / "member.migrated";
    std::vector<FileStamp> copied_;
    Revision newest_;
};

}  // namespace

Result<void> exchange_durably(const fs::path& one, const fs::path& other) {
    if (::renameat2(AT_FDCWD, one.c_str(), AT_FDCWD, other.c_str(), RENAME_EXCHANGE) == 0) {
        QUORATE_TRY(sync(other.parent_path()));
        return sync(one.parent_path());
    }
    if (errno != EINVAL) return failed("rename", errno, one);
    return refused(
        "its file system does not support atomically swapping two paths; migrate a copy on a "
        "local disk",
        one.parent_path());
}

Result<std::unique_ptr<Source>> stopped_etcd(const fs::path& data, const fs::path& etcd,
                                             const fs::path& scratch, const Consent& consent) {
    // Its agent would take the placeholder for damage.
    if (const auto identity = disk::read_identity({data / ".."}); identity && *identity)
        return refused(
            "already belongs to a Quorate cluster; take a snapshot of it, and use quorate up "
            "--from",
            data);
    if (::access(data.c_str(), W_OK) != 0)
        return refused(
            "is not writable, so it cannot be marked as migrated; run this as its owner, or "
            "migrate a copy",
            data);
    if (auto stopped = must_be_stopped(data); !stopped) return std::unexpected(stopped.error());
    return std::make_unique<StoppedEtcd>(data, etcd, scratch, consent);
}

}  // namespace quorate::migration
