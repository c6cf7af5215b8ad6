// Replaces files that belong together, such as a certificate and its key, at the same time.
// Internal header of adapters/pki.
//
//     DIR/peer.crt, DIR/peer.key      links to DIR/pairs/peer/crt and DIR/pairs/peer/key
//     DIR/pairs/peer                  link to the newest DIR/pairs/peer.XXXXXX, which holds both
//
// A replacement creates a new directory and then changes only the link DIR/pairs/peer. So both
// names lead to files of one pair at every instant, also after a crash. etcd reads the certificate
// and then the key, at each handshake [v3.5.35 client/pkg/transport/listener.go, GetCertificate,
// and client/pkg/tlsutil/tlsutil.go, NewCert]. A handshake that reads one before the change and the
// other after it fails; the next one reads both again.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/machine/file_lock.hpp"

namespace quorate::pki {

// Creates the directory when it is missing, for its owner alone. Only the process that holds this
// lock may change files in it.
Result<machine::FileLock> take_turn(const std::filesystem::path& dir);

// Users that may enter DIR can read a part with this mode, if they are in its group.
inline constexpr mode_t group_may_read = 0640;

struct Part {
    std::string name;  // "crt" and "key" get the names DIR/NAME.crt and DIR/NAME.key
    std::string text;
    mode_t mode = 0600;
};

// Durable when it returns. The caller must hold the lock of take_turn(). Plain files with these
// names, from an earlier release or put there by hand, first become links with the same content.
Result<void> replace_set(const std::filesystem::path& dir, const std::string& name,
                         const std::vector<Part>& parts);

// Gives another part of the set the name DIR/LINK.
Result<void> link_part(const std::filesystem::path& dir, const std::string& link,
                       const std::string& name, const std::string& part);

// The path of another part of the set; empty when the names are plain files.
std::filesystem::path part_of(const std::filesystem::path& dir, const std::string& name,
                              const std::string& part);

}  // namespace quorate::pki
