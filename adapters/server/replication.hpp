// Gives the inputs of this server to the core (core/server/step.hpp), and carries out the effects
// on the disk and the network. It decides nothing itself.
//
// To be used only on the thread of its loop, which also does the syncs.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/other_servers.hpp"
#include "core/server/step.hpp"

namespace quorate::servers {

class Replication {
  public:
    struct Hooks {
        // node() may have changed. Called before any request ends with it.
        std::function<void()> changed;
        std::function<void(server::Command)> carry_out;
        Warn warn;
    };
    using Ended = std::function<void(const consensus::ChangeReply&)>;

    // `release`: of this program, for the journal.
    Replication(Loop& loop, machine::Layout layout, const LocalServer& local, std::string release,
                Hooks hooks);

    // Refused: the acceptor is of a newer release.
    Result<void> start();
    void stop() { tasks_.stop(); }

    // The answer is set for the input Called.
    std::optional<server::CallAnswer> take(const server::Input& input);
    void submit(consensus::Change change, Span within, Ended ended);

    const server::Node& node() const { return node_; }
    // Null until a quorum has confirmed it in this life.
    const consensus::SharedState* state() const { return state_of(node_); }
    const consensus::Proposal& chosen() const { return node_.participant->chosen(); }  // of state()
    consensus::ServerView view(const consensus::ViewRequest& request = {}) const;
    const consensus::Contacts& contacts() const { return node_.contacts; }

    // Writes the list of keys again if something else has changed or deleted its file.
    Result<void> keep_key_list();

  private:
    Result<void> load();
    void journal(server::JournalEntry entry);
    void recall_others();
    void remember_others();
    void send(const server::Sending& sending);
    void seek();
    void greet(std::vector<server::Sending> greetings);

    const machine::Layout layout_;
    const ServerOptions options_;
    const std::string release_;
    const Hooks hooks_;
    const std::string cluster_;  // its name

    server::Node node_;
    std::vector<FileStamp> key_list_stamps_;
    std::optional<RememberedServers> remembered_;  // as on the disk
    std::map<consensus::RequestId, Ended> requests_;
    consensus::RequestId last_request_;
    std::map<Ordinal, std::shared_ptr<DoorClient>> clients_;
    Timer wake_timer_;
    Timer seek_timer_;
    Tasks tasks_;
};

}  // namespace quorate::servers
