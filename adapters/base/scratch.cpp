#include "adapters/base/scratch.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <optional>
#include <regex>
#include <system_error>
#include <utility>

#include "adapters/base/random.hpp"

namespace quorate {

namespace fs = std::filesystem;

namespace {

constexpr const char* name_in_private_directory = "content";

// The id of the process that scratch_path() made this name for; nullopt: it is another name. The
// form is none that a person gives, to the directory of a cluster for example.
std::optional<std::string> process_of(const fs::path& path) {
    static const std::regex form("quorate-[-a-z]+-([0-9]+)\\.scratch\\..+");
    const std::string name = path.filename();
    std::smatch parts;
    if (!std::regex_match(name, parts, form)) return std::nullopt;
    return parts[1].str();
}

fs::path owned_with(const fs::path& path) {
    const bool is_in_private_directory =
        path.filename() == name_in_private_directory && process_of(path.parent_path());
    return is_in_private_directory ? path.parent_path() : path;
}

bool belongs_to_this_user(const fs::path& path) {
    struct stat facts {};
    return ::lstat(path.c_str(), &facts) == 0 && facts.st_uid == ::geteuid();
}

FileDescriptor open_directory(const fs::path& path) {
    return FileDescriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

// On a file system without locks, the process id alone decides.
bool is_locked(const fs::path& path) {
    const FileDescriptor directory = open_directory(path);
    return ::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

}  // namespace

Scratch::Scratch(fs::path path)
    : path_(std::move(path)), owned_(owned_with(path_)), on_signal_(owned_) {
    if (owned_ == path_) return;
    lock_ = open_directory(owned_);
    ::flock(lock_.get(), LOCK_SH | LOCK_NB);
}

Scratch::~Scratch() {
    std::error_code ignored;
    fs::remove_all(owned_, ignored);
}

void delete_abandoned_scratch(const fs::path& folder) {
    std::error_code error;
    for (fs::directory_iterator entry(folder, error); entry != fs::directory_iterator();
         entry.increment(error)) {
        const auto process = process_of(entry->path());
        std::error_code ignored;
        if (process && belongs_to_this_user(entry->path()) &&
            !fs::exists("/proc/" + *process, ignored) && !is_locked(entry->path()))
            fs::remove_all(entry->path(), ignored);
    }
}

fs::path scratch_path(const fs::path& folder, const std::string& purpose) {
    delete_abandoned_scratch(folder);
    const std::string prefix =
        folder / ("quorate-" + purpose + "-" + std::to_string(::getpid()) + ".scratch.");
    std::string directory = prefix + "XXXXXX";
    if (::mkdtemp(directory.data()) == nullptr) return prefix + random_uuid().value;
    return fs::path(directory) / name_in_private_directory;
}

}  // namespace quorate
