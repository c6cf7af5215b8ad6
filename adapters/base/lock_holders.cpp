#include "adapters/base/lock_holders.hpp"

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/types.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <set>
#include <sstream>
#include <string_view>
#include <system_error>

#include "adapters/base/files.hpp"

namespace quorate {
namespace {

namespace fs = std::filesystem;

// As /proc/locks names a file. Each device numbers its own inodes.
std::string place_of(const struct stat& file) {
    char text[64];
    std::snprintf(text, sizeof text, "%02x:%02x:%ju", major(file.st_dev), minor(file.st_dev),
                  static_cast<std::uintmax_t>(file.st_ino));
    return text;
}

std::set<std::string> places_below(const fs::path& directory) {
    std::set<std::string> places;
    std::error_code error;
    for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end;
         at.increment(error)) {
        struct stat file {};
        if (::stat(at->path().c_str(), &file) == 0 && S_ISREG(file.st_mode))
            places.insert(place_of(file));
    }
    return places;
}

std::string name_of(pid_t process) {
    const std::string number = std::to_string(process);
    const auto name = read_file("/proc/" + number + "/comm");
    if (!name || !*name) return "a process (pid " + number + ")";
    return (*name)->substr(0, (*name)->find('\n')) + " (pid " + number + ")";
}

// `kind`: FLOCK, POSIX ...; empty: any.
std::set<pid_t> holders_of(const std::set<std::string>& places, std::string_view wanted) {
    std::set<pid_t> holders;
    const auto locks = read_file("/proc/locks");
    if (!locks || !*locks) return holders;
    std::istringstream lines(**locks);
    for (std::string line; std::getline(lines, line);) {
        // "1: FLOCK  ADVISORY  WRITE 4711 fe:01:1234 0 EOF"; a waiting one has "->" before FLOCK,
        // and its numbers are then not where they are expected.
        std::istringstream words(line);
        std::string number, kind, advisory, mode, place;
        pid_t holder = 0;
        if (!(words >> number >> kind >> advisory >> mode >> holder >> place)) continue;
        if (holder > 1 && holder != ::getpid() && places.count(place) != 0 &&
            (wanted.empty() || wanted == kind))
            holders.insert(holder);
    }
    return holders;
}

}  // namespace

std::string lock_holders(const fs::path& directory) {
    std::string text;
    for (const pid_t holder : holders_of(places_below(directory), ""))
        text += (text.empty() ? "" : ", ") + name_of(holder);
    return text;
}

std::vector<std::string> lock_holders_of_file(const fs::path& file) {
    struct stat found {};
    if (::stat(file.c_str(), &found) != 0) return {};
    std::vector<std::string> names;
    for (const pid_t holder : holders_of({place_of(found)}, ""))
        names.push_back(name_of(holder));
    return names;
}

pid_t flock_holder(int descriptor) {
    struct stat file {};
    if (::fstat(descriptor, &file) != 0) return 0;
    const auto holders = holders_of({place_of(file)}, "FLOCK");
    return holders.empty() ? 0 : *holders.begin();
}

}  // namespace quorate
