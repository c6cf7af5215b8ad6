// Runs this server's part in the consensus (core/consensus): it syncs the acceptor, and exchanges
// messages with the other servers. It decides nothing itself.
//
// To be used only on the thread of its loop, which also does the syncs.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/other_servers.hpp"

namespace quorate::servers {

class Replication {
  public:
    struct Hooks {
        // state() or the addresses may have changed. Called before any request ends with them.
        std::function<void()> changed;
        std::function<void()> removed;  // from its cluster; may be called more than once
        Warn warn;
    };
    using Ended = std::function<void(const consensus::ChangeReply&)>;

    Replication(Loop& loop, machine::Layout layout, const LocalServer& server, Hooks hooks);

    // Refused: the acceptor is of a newer release.
    Result<void> start();
    void stop() { tasks_.stop(); }

    // Null until a quorum has confirmed it in this life.
    const consensus::SharedState* state() const;
    const consensus::Proposal& chosen() const { return participant_->chosen(); }  // of state()
    consensus::ServerView view(const consensus::ViewRequest& request = {}) const;
    const consensus::Contacts& contacts() const { return contacts_; }
    bool has_met_a_split() const { return has_met_a_split_; }
    const consensus::ServerName& given_up_by() const { return given_up_by_; }  // id 0: by none
    std::uint64_t boot() const { return boot_; }

    void submit(consensus::Change change, Span within, Ended ended);
    consensus::Receipt receive(const consensus::MessageBatch& batch, consensus::Standing standing,
                               const std::string& seen_at);
    // `claimed`: the name that it has given, if any.
    void note_unlisted_caller(const std::string& address,
                              const std::optional<consensus::ServerName>& claimed);
    void note_voter(MemberId voter);
    // Writes the list of keys again if something else has changed or deleted its file.
    Result<void> keep_key_list();
    void address_is(Ordinal replica, const std::string& address);

  private:
    struct Outbox {
        std::shared_ptr<DoorClient> client;
        std::deque<consensus::Message> waiting;
        bool is_under_way = false;
        Instant sends_list_at;  // not before this
    };
    // Something that another server has said lately.
    struct Sighting {
        std::string address;
        Instant at;
    };

    Result<void> load();
    void carry_out(consensus::Ready ready);
    void recall_others();
    void remember_others();
    void close_token_use();
    void follow_removal();
    void begin_again(const Failure& failure);
    std::vector<Ordinal> recipients() const;
    void enqueue(Ordinal to, const consensus::Message& message);
    void send(Ordinal to);
    void seek();
    consensus::Reception meet(const consensus::Greeting& from, const std::string& seen_at);
    consensus::Reception receive_newer_list(const consensus::MessageBatch& batch,
                                            const std::string& seen_at);
    consensus::Receipt receipt_for(const consensus::Greeting& caller,
                                   consensus::Reception reception,
                                   consensus::Addresses working) const;
    void send_own_list(Ordinal to);
    void take_receipt(const Result<std::string>& answer, const OtherServer& from,
                      const std::string& address);
    consensus::Greeting greeting() const;
    consensus::OwnSide own_side() const;
    bool may_be_a_copy() const;
    bool is_a_copy() const;

    const machine::Layout layout_;
    const consensus::ServerName self_;
    const ServerOptions options_;
    const Hooks hooks_;
    const std::uint64_t boot_;
    const std::string cluster_;  // its name

    std::optional<consensus::Participant> participant_;  // absent after a sync has failed
    std::vector<FileStamp> key_list_stamps_;
    consensus::Contacts contacts_;
    bool has_met_a_split_;
    consensus::ServerName given_up_by_;
    consensus::OriginalMachine original_;
    Sighting other_side_;
    consensus::UnlistedCallers unlisted_;
    std::optional<RememberedServers> remembered_;  // as on the disk
    bool is_closing_token_use_ = false;

    std::map<consensus::RequestId, Ended> requests_;
    consensus::RequestId last_request_;
    std::map<Ordinal, Outbox> outboxes_;
    Timer wake_timer_;
    Timer seek_timer_;
    Tasks tasks_;
};

}  // namespace quorate::servers
