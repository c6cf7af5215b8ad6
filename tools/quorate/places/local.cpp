#include "tools/quorate/places/local.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>

#include <nlohmann/json.hpp>
#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/pod.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/growth.hpp"
#include "tools/quorate/remote/live.hpp"

namespace quorate::cli {
namespace {

Result<void> show_live_view(LocalRemote& remote) {
    Loop loop;
    Signals signals(loop, {SIGINT, SIGTERM, SIGHUP});
    signals.listen([&](int) { loop.stop(); });
    std::function<void(Accounts&)> fetch;
    if (remote.prompt().is_on_server)
        fetch = [&](Accounts& accounts) { accounts.fetch(remote, remote.replicas()); };
    const Live live(
        remote.layout(), "Ctrl-C ends only this view",
        [&] { return remote.status().value_or(ClusterStatus()); }, fetch);
    loop.run();
    return {};
}

class DirectoryLocator final : public Locator {
  public:
    explicit DirectoryLocator(std::string dir) : dir_(std::move(dir)) {}

    void add_options(const Verb& verb) override {
        verb.add_option("--dir", dir_, "directory of the cluster; also $QUORATE_DIR")
            .show_default();
    }
    void add_options_beside_paths(const Verb& verb) override {
        verb.add_option("--dir", dir_,
                        "directory of a cluster that remembers this store and its credentials")
            .show_default();
    }
    void add_options_beside_names(const Verb& verb) override { add_options(verb); }
    void add_format(const Verb& verb, OutputFormat& format, Formats formats) const override {
        if (formats == Formats::of_status)
            verb.add_flag("-v,--verbose", format.is_verbose, "also show ids and the last decision");
        format.name = "text";
        add_output(verb, format.name);
        if (formats == Formats::of_status)
            verb.add_flag("-w,--watch", format.is_live, "show the live view until Ctrl-C")
                .excludes({"--output", "--verbose"});
    }

    std::string directory() const override { return dir_; }
    Result<std::unique_ptr<Remote>> find() const override {
        QUORATE_TRY(must_be_home(home_at(dir_)));
        return std::unique_ptr<Remote>(local_remote(dir_));
    }
    Result<agent::BackupSettings> backup_in(const std::string& store) const override {
        if (const auto known = backup_with_store(home_at(dir_), store)) return known->settings;
        const auto own = QUORATE_TRY(as_input(backup_settings_in(home_at(dir_))));
        if (!(store + own.store).empty()) return settings_for_store(own, store);
        return bad_input("STORE: is missing, and no cluster in " + dir_ +
                         " has had a backup; name one");
    }
    std::string own_signer() const override {
        return pki::public_signing_key(home_at(dir_).pki() / pki::signing_key_file).value_or("");
    }
    Result<bool> run_at_store(std::vector<std::string> words) const override {
        use_remembered_variables(home_at(dir_), words.at(1));
        return false;
    }

  private:
    std::string dir_;
};

}  // namespace

Result<void> LocalRemote::check_running() const { return must_run(layout_); }

// A short wait must not end a whole period late.
Span LocalRemote::polling_pause(Span waited) const {
    return std::clamp(Span{waited.us / 50}, milliseconds(20), milliseconds(200));
}

Result<void> LocalRemote::print_status(const OutputFormat& format) {
    const auto seen = QUORATE_TRY(format.is_live ? status() : status_with_evidence(*this));
    if (format.is_live) return show_live_view(*this);
    const auto migration = unfinished_migration();
    nlohmann::json json = json_of(seen);
    json.emplace("migration", json_of(migration));
    if (printed(format, json)) return {};
    std::cout << render_status(seen, Colour::none, describe_growth(*this, seen),
                               format.is_verbose ? Detail::verbose : Detail::usual)
              << render(migration) << std::flush;
    if (const auto own = check_ports_are_own(layout_); !own) warn(text_of(own.error()));
    // `up` keeps using the last value that it read.
    if (const auto count = read_replica_count(layout_); layout_.is_of_up() && !count)
        warn(text_of(count.error()));
    return {};
}

std::optional<MigrationReport> LocalRemote::unfinished_migration() const {
    return cli::unfinished_migration(layout_);
}

Result<std::unique_ptr<questions::Line>> LocalRemote::line_to(Ordinal replica) const {
    return std::make_unique<questions::Answerer>(files_of(replica));
}

std::unique_ptr<LocalRemote> local_remote(const std::string& dir) {
    return local_remote(home_at(dir));
}

std::unique_ptr<LocalRemote> local_remote(const machine::Layout& layout) {
    if (is_pod(layout)) return std::make_unique<PodRemote>(layout);
    return std::make_unique<ServerRemote>(layout);
}

std::unique_ptr<Locator> directory_locator() { return locator_of_directory(default_dir()); }

std::unique_ptr<Locator> locator_of_directory(const std::string& dir) {
    return std::make_unique<DirectoryLocator>(dir);
}

}  // namespace quorate::cli
