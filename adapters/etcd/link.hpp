// The connection to one member's client port: the gRPC channel, its credentials, the calls and the
// classification of their failures. Messages are bytes here; methods.hpp has their types.
//
// gRPC watches a connection only while a call waits, and a channel that has failed to connect fails
// further calls at once. With such a channel, a caller that polls would notice a restarted member
// only by chance. So a channel that did not connect is replaced, and each call makes its own
// attempt. The channel is also replaced when the certificates have changed, and the next call uses
// the new ones. If the member does not accept these, the last ones that it accepted are used: a
// wrong file must not make a member look silent.
#pragma once

#include <grpc/support/time.h>

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/result.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/etcd/login.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/etcd/url.hpp"
#include "core/base/instant.hpp"

namespace grpc {
class Channel;
class ChannelCredentials;
class Status;
}  // namespace grpc

namespace quorate::etcd {

// In etcd's answers to a login.
inline constexpr std::string_view authentication_is_off = "authentication is not enabled";
inline constexpr std::string_view login_failed = "authentication failed";

class Link {
  public:
    // Reads the files; does not connect yet. `address`: Endpoint::address. With `login`, the
    // first call logs in, and so does each call whose token the member no longer takes.
    static Result<std::unique_ptr<Link>> create(Url url, std::optional<Tls> tls,
                                                std::string address = {},
                                                std::optional<Login> login = {});

    ~Link();

    const Url& url() const { return url_; }
    const std::optional<Tls>& tls() const { return tls_; }

    // `any` is for one value, whose size only etcd's --max-request-bytes limits.
    enum class AnswerSize { bounded, any };
    // A link to the same member with the credentials now in use, and a connection of its own.
    std::unique_ptr<Link> another(AnswerSize size = AnswerSize::bounded);

    // `method`: the full path, "/etcdserverpb.KV/Range". Fails fast: a call to a member that cannot
    // be reached is refused; it does not wait for the member.
    Answer<std::string> call(const char* method, const std::string& request, gpr_timespec until);

    // The same for an answer that is a stream: `take` gets each message. If `take` returns a value,
    // the call ends with that value.
    using Take = std::function<std::optional<NotDone>(const std::string& message)>;
    Answer<Done> read(const char* method, const std::string& request, gpr_timespec until,
                      const Take& take);

  private:
    using Credentials = std::shared_ptr<grpc::ChannelCredentials>;
    struct Channel {
        std::shared_ptr<grpc::Channel> way;
        Credentials allowed;
    };

    struct UnaryCall;
    // etcd spends up to a second of a slow processor on each password, also if the caller has gone.
    // Probes that each logged in anew would keep a member too busy to answer any of them. So a
    // login outlasts its caller, and the next caller waits for the same one.
    struct Logins {
        std::timed_mutex mutex;
        std::unique_ptr<UnaryCall> pending;
        std::unique_ptr<Link> elsewhere;
        std::size_t next_member = 0;
        std::optional<Answer<std::string>>
            kept;  // an answer that is not worth asking for again yet
        gpr_timespec kept_until{};
    };

    Link(Url url, std::optional<Tls> tls, std::string address, std::optional<Login> login);
    // nullopt: it is to be sent again, with other certificates.
    std::optional<Answer<std::string>> answer_of(UnaryCall& ended);
    // `token`: empty for none.
    Answer<std::string> send(const char* method, const std::string& request,
                             const std::string& token, gpr_timespec until);
    Answer<Done> stream(const char* method, const std::string& request, const std::string& token,
                        gpr_timespec until, const Take& take);
    Answer<std::string> log_in(gpr_timespec until);
    Answer<std::string> send_login(gpr_timespec until);
    Answer<std::string> log_in_elsewhere(gpr_timespec until);
    template <class T, class Attempt>
    Answer<T> with_token(gpr_timespec until, const Attempt& attempt);

    Channel connect(Credentials allowed) const;
    // The caller holds the lock.
    Result<Channel> connect_by_files();
    std::vector<FileStamp> stamps() const;

    // Returns the channel. Makes a new one when a certificate file has changed and all files can be
    // read. The lock protects the pointer; it is not held during a call.
    Channel channel();
    // Classifies a failed call on `channel`. If the channel did not connect, replaces it by one
    // with the certificates that the files hold now.
    NotDone failed(const Channel& channel, const grpc::Status& status);
    void accepted(const Channel& channel);
    // After a failure. False: there are no others that the member has accepted.
    bool turn_to_accepted(const Channel& channel, const NotDone& why);

    const Url url_;
    const std::optional<Tls> tls_;
    const std::string address_;
    const std::optional<Login> login_;
    AnswerSize answer_size_ = AnswerSize::bounded;
    std::mutex mutex_;
    std::optional<std::string> token_;  // of the last login; empty: authentication was off
    Logins logins_;
    Channel channel_;
    Credentials accepted_;  // by the member, in the last call that reached it; null: none yet
    std::vector<FileStamp> stamps_;  // of the files that `of_files_` was made from
    Credentials of_files_;
};

// One deadline for all the calls of one operation. It only limits waiting and is never stored.
gpr_timespec deadline_after(Span span);

}  // namespace quorate::etcd
