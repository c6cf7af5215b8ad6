// Objects as files of one directory.
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <utility>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/object_store/places.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view unfinished = ".part";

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
        }
        return all;
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        std::ifstream file(path_ / name, std::ios::binary);
        std::error_code error;
        if (!file && !fs::is_directory(path_, error)) return unavailable("is unavailable", path_);
        if (!file) return refused("the object does not exist", path_ / name);
        std::vector<char> piece(1 << 20);
        while (file) {
            file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
            const auto size = static_cast<std::size_t>(file.gcount());
            QUORATE_TRY(to({piece.data(), size}));
        }
        return file.eof() ? Result<void>() : refused("cannot be read completely", path_ / name);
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
        return refused(fs::exists(path, error)
                           ? "is not a directory"
                           : "does not exist; create it, or mount the disk for it first",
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
