// Objects as files of one directory.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/watchdog.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view unfinished = ".part";
constexpr off_t file_read_size_min = 4 << 10;
constexpr off_t file_read_size_max = 1 << 20;

class FileUpload final : public Upload {
  public:
    explicit FileUpload(std::unique_ptr<FileWriter> file) : file_(std::move(file)) {}
    Result<void> write(std::string_view bytes) override { return file_->write(bytes); }
    Result<void> finish() override { return file_->finish(); }

  private:
    std::unique_ptr<FileWriter> file_;
};

class Directory final : public ObjectStore {
  public:
    explicit Directory(fs::path path) : path_(std::move(path)) {}

    Result<std::vector<Object>> objects() override {
        const auto names = QUORATE_TRY(names_in(path_));
        std::vector<Object> all;
        for (const std::string& name : names) {
            std::error_code error;
            const std::uint64_t size = fs::file_size(path_ / name, error);
            if (!error) all.push_back({name, size});  // neither a folder nor deleted meanwhile
            note_store_progress();
        }
        return all;
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return read_from(name, 0, to);
    }

    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        const fs::path path = path_ / name;
        struct stat facts {};
        if (::stat(path.c_str(), &facts) != 0) return unreadable(path, errno);
        // Opening a named pipe would block.
        if (!S_ISREG(facts.st_mode)) return refused("is not a regular file; move it away", path);
        const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
        if (!file) return unreadable(path, errno);
        const auto size = static_cast<std::size_t>(
            std::clamp(facts.st_size, file_read_size_min, file_read_size_max));
        const auto piece = std::make_unique_for_overwrite<char[]>(size);
        for (;;) {
            const ssize_t got = ::pread(file.get(), piece.get(), size, static_cast<off_t>(offset));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) return unreadable(path, errno);
            if (got == 0) return {};
            offset += static_cast<std::uint64_t>(got);
            QUORATE_TRY(to({piece.get(), static_cast<std::size_t>(got)}));
        }
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const fs::path path = path_ / name;
        if (present(path)) return refused("already exists", path);
        auto file = QUORATE_TRY(FileWriter::create(path, path.string() + std::string(unfinished)));
        return std::make_unique<FileUpload>(std::move(file));
    }

    Result<void> remove(const std::string& name) override {
        std::error_code error;
        if (!fs::remove(path_ / name, error) && !error)
            return refused("the object does not exist", path_ / name);
        if (error) return failed("delete", error.value(), path_ / name);
        return sync(path_);
    }

    std::error_code write_error() override {
        if (::eaccess(path_.c_str(), W_OK) == 0) return {};
        return {errno, std::generic_category()};
    }

  private:
    std::unexpected<Failure> unreadable(const fs::path& file, int error) const {
        if (std::error_code ignored; !fs::is_directory(path_, ignored))
            return unavailable("is unavailable", path_);
        if (error == ENOENT) return refused("the object does not exist", file);
        if (error == EACCES)
            return refused("this user may not read it; correct its owner or its mode", file);
        return failed("read", error, file);
    }

    fs::path path_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_directory(const std::string& url) {
    constexpr std::string_view scheme = "file://";
    const bool named = url.starts_with(scheme);
    const fs::path path = named ? url.substr(scheme.size()) : url;
    if (!path.is_absolute() && named)
        return refused("needs an absolute path, such as file:///backup", url);
    std::error_code error;
    if (!fs::is_directory(path, error))
        return refused(fs::exists(path, error) ? "is not a directory"
                                               : "does not exist; correct the path, or mount its "
                                                 "disk; only a new backup needs a mkdir first",
                       path);
    return std::make_unique<Directory>(fs::absolute(path));
}

Result<std::unique_ptr<ObjectStore>> open_in_pod(const std::string& url) {
    if (std::getenv("KUBERNETES_SERVICE_HOST") == nullptr)
        return refused(
            "is a directory inside a pod; from outside the pod, use kubectl quorate backup", url);
    const fs::path path = url.substr(in_pod.size());
    if (!path.is_absolute())
        return refused("needs an absolute path, such as container:///backups", url);
    std::error_code error;
    if (fs::is_directory(path, error) && on_one_mount(path, "/"))
        return refused(
            "is not on a volume and would be lost with the container; mount a volume there", url);
    return open_directory(path);
}

}  // namespace quorate::store
