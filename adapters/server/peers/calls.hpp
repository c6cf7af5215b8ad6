// Calls to a server process: to the one of this machine on its unix socket, and to that of another
// machine at its door. Each blocks until its answer or its deadline.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/peer/wire.hpp"
#include "adapters/pki/server_key.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/consensus/protocol.hpp"
#include "core/server/step.hpp"

namespace quorate::servers {

// The size of all shared files together. A message holds them once, and a batch eight messages.
inline constexpr std::size_t shared_files_size_max = 48 << 10;
inline constexpr std::size_t packet_size_max = 512 << 10;

// Such as "b and c"; a replica that is not listed is named by its ordinal.
std::string names_of_servers(const consensus::SharedState& state,
                             const std::vector<Ordinal>& replicas, const char* separator = " and ");

// ---- on this machine

// Two rounds on slow disks. An agent expects no call of its store to take longer.
inline constexpr Span change_deadline = seconds(5);

// Unavailable: the server does not run. Unknown: the change may take effect.
Result<consensus::ChangeReply> ask_change(const machine::Layout& layout, consensus::Change change,
                                          Span within = change_deadline);
// The state after the change. Unavailable also: no majority of the servers answers.
Result<consensus::SharedState> state_after(const consensus::ChangeReply& reply);
Result<consensus::SharedState> make_change(const machine::Layout& layout, consensus::Change change,
                                           Span within = change_deadline);
Result<consensus::ServerView> ask_view(const machine::Layout& layout,
                                       const consensus::ViewRequest& request = {});

// What the running etcd has put into the member list for clients. It cannot change that without a
// restart. Empty: none runs.
std::string advertised_client_url(const machine::Layout& layout, Ordinal self);
// The same for any flag that Quorate sets. `name` has no dashes before it.
std::string flag_of_running_etcd(const machine::Layout& layout, Ordinal self,
                                 const std::string& name);

// ---- at a door

// Anybody may post to the first path, and only a server of the cluster to the others.
inline constexpr std::string_view join_path = "/join";  // a Proven Hello or JoinRequest
inline constexpr std::string_view batch_path = "/messages";
// Takes the address of a machine that asks to join. Answers with the first of its ports that is
// closed for that server, in decimal, or with nothing.
inline constexpr std::string_view try_ports_path = "/try-ports";
inline constexpr std::string_view client_url_path = "/etcd/client-url";   // advertised_client_url()
inline constexpr std::string_view agent_failure_path = "/agent/failure";  // last_agent_failure()
// For the replica there (adapters/questions/door_line.hpp).
inline constexpr std::string_view question_path = "/question";

// A failure keeps its kind on the way.
http::Page page_of(const Result<std::string>& answer);

peer::Files certificate_files(const machine::Layout& layout, Ordinal self);

using server::OtherServer;

// Sends nothing to a key that is not listed. Keeps its connection between calls. May be used from
// any thread, one call at a time.
class DoorClient {
  public:
    // `peer`: the replica that must answer; absent: any server of the cluster may, also one that
    // was admitted later than this server knows.
    DoorClient(const machine::Layout& layout, Ordinal self, std::optional<Ordinal> peer);
    DoorClient(const DoorClient&) = delete;
    DoorClient& operator=(const DoorClient&) = delete;

    // Unavailable also: another machine is at that address.
    Result<std::string> post(const DoorUrl& door, std::string_view path, std::string body,
                             Span deadline, std::size_t answer_max = packet_size_max);
    // Set if a machine answered the last call, but with a certificate that is not trusted here.
    std::optional<peer::Doubt> doubt() const { return doubt_; }
    // The server that has answered, after a call has succeeded.
    const OtherServer& answered() const { return answered_; }

  private:
    bool accepts(const peer::Shown& shown);
    bool has_accepted_key();

    const std::optional<Ordinal> peer_;
    std::string url_;  // of the last call
    OtherServer answered_;
    std::optional<peer::Doubt> doubt_;
    peer::CurrentPem pem_;
    const peer::Judge judge_;
    http::Client http_;
};

// Completes "the server at ADDRESS ...", for a result of DoorClient::doubt().
std::string describe_certificate(peer::Doubt doubt);

// For a machine that asks to be listed. Each end proves that it holds its key.
struct JoinKeys {
    pki::ServerIdentity own;
    consensus::ServerKey door;
};
// Without `keys`, any machine may answer.
Result<std::string> post_as_stranger(const DoorUrl& door, const std::optional<JoinKeys>& keys,
                                     std::string body, Span deadline);

// A door shows its certificate to all, and checks a caller's certificate only if it shows one.
// `judge` must outlive the result.
std::shared_ptr<ssl_ctx_st> door_context(const peer::Pem& pem, const peer::Judge& judge);
// An agent's certificate of this cluster, or that of JoinKeys::own. The door looks at the key
// later.
bool may_call_door(const peer::Shown& shown);

}  // namespace quorate::servers
