// The port at which a server takes the messages and commands of other servers, and machines that
// want to join. It also answers the agent and commands of its own machine, on a unix socket.
// adapters/server/peers/calls.hpp has the other end of each.
#pragma once

#include <functional>
#include <memory>

#include "adapters/questions/door_line.hpp"
#include "adapters/server/peers/token_uses.hpp"
#include "adapters/server/replication.hpp"
#include "core/consensus/joining.hpp"

namespace quorate::servers {

class Door {
  public:
    struct Hooks {
        std::function<bool()> member_serves;
        std::function<void(const std::string& line)> print_line;
    };

    Door(Loop& loop, machine::Layout layout, const LocalServer& server, Replication& replication,
         Hooks hooks);

    // Refused: the port is in use, or the server's certificate cannot be used.
    Result<void> open();
    void close();

  private:
    using Reply = std::function<void(const consensus::JoinReply&)>;
    // What a machine has proven, and where its connection comes from.
    struct Proof {
        Token token;
        consensus::Credentials credentials;
        std::string seen_at;
    };
    using WithCredentials = std::function<void(const consensus::Credentials&)>;

    Result<std::shared_ptr<ssl_ctx_st>> tls();
    void answer_here(const http::Call& call, const http::Respond& respond);
    void answer(const http::Call& call, const http::Respond& respond);
    std::optional<OtherServer> caller_of(const http::Call& call) const;
    void answer_batch(const std::optional<OtherServer>& caller, const http::Call& call,
                      const http::Respond& respond);
    Result<void> check_still_listed(const OtherServer& caller) const;
    void answer_question(const OtherServer& caller, const http::Call& call,
                         const http::Respond& respond);
    void close_lines_later();
    void answer_stranger(const http::Call& call, const http::Respond& respond);
    consensus::JoinReply for_applicant(consensus::JoinReply reply, consensus::ServerId id,
                                       const std::string& certificate) const;
    void check_applicant(const consensus::JoinRequest& request, const Proof& proof,
                         const Reply& reply);
    void use_token(const consensus::Applicant& applicant, const Proof& proof, const Reply& reply,
                   const WithCredentials& then);
    void set_claim(const consensus::SetClaim& change, const std::string& address,
                   const Reply& reply);
    void admit(const consensus::Applicant& applicant, const Proof& proof, Span unresponsive_after,
               const Reply& reply);
    void submit_admission(const consensus::AdmitServer& change,
                          const consensus::Applicant& applicant, const Reply& reply);

    Loop& loop_;
    const machine::Layout layout_;
    const Ordinal self_;
    const ServerOptions options_;
    Replication& replication_;
    const Hooks hooks_;
    peer::CurrentPem pem_;
    const peer::Judge judge_{may_call_door};
    pki::ServerIdentity identity_;
    std::shared_ptr<ssl_ctx_st> context_;
    questions::OpenLines lines_;
    Timer silence_timer_;
    Tasks question_tasks_;
    Tasks request_tasks_;
    Tasks tasks_;
    std::unique_ptr<http::Server> port_;
    std::unique_ptr<http::Server> socket_;
};

}  // namespace quorate::servers
