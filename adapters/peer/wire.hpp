// Encodes signed reports, reads the files of a certificate, and words the messages that server and
// client share. Only for adapters/peer and adapters/server/peers.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/result.hpp"
#include "adapters/peer/files.hpp"
#include "adapters/peer/hashing.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/peer/trust.hpp"

namespace quorate::peer {

// A signed report of nine replicas takes less than 1 KB. A larger body is refused.
inline constexpr std::size_t report_size_max = 64 << 10;

// The path that signed reports are sent to.
inline constexpr std::string_view report_path = "/report";
// Asks an agent to drain its member, which is about to be removed. The body is hex(member id).
inline constexpr std::string_view drain_path = "/drain";
inline constexpr std::string_view hash_path = "/hash";
inline constexpr std::string_view local_backup_path = "/local-backup";

std::string to_wire(const HashRequest& request);
std::string to_wire(const HashProgress& progress);
// Refused: the bytes are no such message.
Result<HashRequest> hash_request_in(std::string_view bytes);
Result<HashProgress> hash_progress_in(std::string_view bytes);

std::string to_wire(const SignedReport& signed_report);
// nullopt: the bytes hold no report, or one with impossible values.
std::optional<SignedReport> from_wire(std::string_view bytes);

// The content of the files, which may be renewed at any time.
class CurrentPem {
  public:
    CurrentPem(Files files, End end) : files_(std::move(files)), end_(end) {}

    // True: the content has changed. While the files are being replaced, the former content stays.
    // Refused: there is none, and the other end would not accept the files. The message here
    // explains more than a TLS alert.
    Result<bool> refresh();
    const Pem& get() const { return *pem_; }  // after a refresh has succeeded
    const ServerKeys& server_keys() const { return files_.server_keys; }

  private:
    Files files_;
    End end_;
    std::vector<FileStamp> stamps_;
    std::optional<Pem> pem_;
};

// For messages: the names in the other end's certificate.
std::string listed(const std::vector<std::string>& names);
std::string in_words(const Distrust& distrusted, const std::vector<std::string>& names);

}  // namespace quorate::peer
