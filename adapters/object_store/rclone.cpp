// Objects in any storage that rclone knows, such as Azure, Google Cloud Storage or SFTP. Each
// operation runs the program once, so it reads its configuration and its credentials anew.
#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>
#include <utility>

#include "adapters/base/wording.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/program_filter.hpp"
#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/variables.hpp"
#include "adapters/object_store/watchdog.hpp"

namespace quorate::store {
namespace {

using Words = std::vector<std::string>;

constexpr std::size_t rclone_line_max = 1 << 16;

// One run of rclone.
class RcloneRun {
  public:
    // `arguments` begin with the command; `paths` are REMOTE:path. `to` gets the output.
    static Result<RcloneRun> start(Words arguments, const Words& paths, Sink to) {
        const auto variables = QUORATE_TRY(Variables::read());
        Words environment;
        for (const auto& [name, value] : variables.files())
            if (is_for_rclone(name))
                environment.push_back(
                    name + "=" +
                    (name == "AWS_CA_BUNDLE" ? variables.certificates(name).string() : value));
        if (const auto config = variables.file("rclone.conf"); !config.empty())
            environment.push_back("RCLONE_CONFIG=" + config.string());
        arguments.insert(arguments.begin(), "rclone");
        // The caller repeats what fails; rclone still repeats each of its own requests.
        arguments.insert(arguments.end(), {"--retries=1", "--ask-password=false",
                                           "--progress=false", "--log-format=", "--"});
        arguments.insert(arguments.end(), paths.begin(), paths.end());
        auto program = QUORATE_TRY(ProgramFilter::start(arguments, std::move(to), environment));
        return RcloneRun(std::move(program), std::string(through_rclone) + paths.back());
    }

    Result<void> write(std::string_view bytes) { return explained(program_->write(bytes)); }
    Result<void> finish() { return explained(program_->finish()); }

    // rclone's exit codes for a directory and for a file that does not exist.
    bool found_nothing() const { return program_->exit_code() == 3 || program_->exit_code() == 4; }

  private:
    RcloneRun(std::unique_ptr<ProgramFilter> program, std::string where)
        : program_(std::move(program)), where_(std::move(where)) {}

    // Not every file, because one named LD_PRELOAD would make a Secret a way to run code.
    static bool is_for_rclone(const std::string& name) {
        return name.starts_with("RCLONE_") || name.starts_with("AWS_") ||
               name.starts_with("AZURE_") || name.starts_with("GOOGLE_");
    }

    // rclone has one exit code for a lost connection and for a refusal, so failures count as ones
    // that may pass. Only the words of its backends for S3 and Azure show an archived object.
    Result<void> explained(Result<void> done) const {
        if (done || program_->exit_code().value_or(0) == 0) return done;
        const std::string said = program_->last_words();
        const std::string path = as_word(where_.substr(through_rclone.size()));
        if (said.contains("Object in GLACIER, restore first"))
            return refused("the object is archived; get it back with rclone backend restore " +
                               folder_and_filter() +
                               " -o priority=Standard -o lifetime=7, and try again when that has "
                               "ended, which may take hours",
                           where_);
        if (said.contains("lob in archive tier"))
            return refused("the object is archived; get it back with rclone settier Hot " + path +
                               ", and try again when that has ended, which may take hours",
                           where_);
        return unavailable("rclone failed: " + quoted_in_line(said) +
                               "; check the remote with rclone lsf and rclone config",
                           where_);
    }

    // The object in the form that a command for a whole folder takes.
    std::string folder_and_filter() const {
        const std::string path = where_.substr(through_rclone.size());
        const std::size_t name = path.find_last_of("/:") + 1;
        return as_word(path.substr(0, name)) + " --include " + as_word("/" + path.substr(name));
    }

    std::unique_ptr<ProgramFilter> program_;
    std::string where_;
};

Result<void> ignore_output(std::string_view) { return {}; }

// Runs it to its end. False: the path does not exist.
Result<bool> run_rclone(Words arguments, const Words& paths, Sink to = ignore_output) {
    auto run = QUORATE_TRY(RcloneRun::start(std::move(arguments), paths, std::move(to)));
    if (auto done = run.finish(); !done && !run.found_nothing())
        return std::unexpected(done.error());
    note_store_progress();
    return !run.found_nothing();
}

// nullopt: there is no such object. In a bucket, rclone takes any unknown name for a directory.
Result<std::optional<std::uint64_t>> size_at(const std::string& path) {
    std::string text;
    const auto found = QUORATE_TRY(run_rclone({"lsjson", "--stat", "--no-modtime", "--no-mimetype"},
                                              {path}, [&](std::string_view bytes) {
                                                  if (text.size() < rclone_line_max) text += bytes;
                                                  return Result<void>();
                                              }));
    const nlohmann::json entry = parse_json(text);
    if (!found || field(entry, "/IsDir") == true) return std::nullopt;
    if (!field(entry, "/Size").is_number_unsigned())
        return refused("rclone does not know the object's size; use another kind of remote",
                       std::string(through_rclone) + path);
    return static_cast<std::uint64_t>(number_field(entry, "/Size"));
}

// Writes NAME.part and renames it. If this process is killed, rclone takes that for the end of the
// data, and many remotes show a file while it is written.
class RcloneUpload final : public Upload {
  public:
    RcloneUpload(RcloneRun run, std::string path) : run_(std::move(run)), path_(std::move(path)) {}
    ~RcloneUpload() override {
        run_.reset();
        if (!finished_) std::ignore = run_rclone({"deletefile"}, {path_ + ".part"});
    }

    Result<void> write(std::string_view bytes) override { return run_->write(bytes); }

    Result<void> finish() override {
        QUORATE_TRY(run_->finish());
        const auto moved = QUORATE_TRY(run_rclone({"moveto"}, {path_ + ".part", path_}));
        finished_ = moved;
        if (finished_) return {};
        return unavailable("vanished before it was complete; try again",
                           std::string(through_rclone) + path_);
    }

  private:
    std::optional<RcloneRun> run_;
    std::string path_;
    bool finished_ = false;
};

class Rclone final : public ObjectStore {
  public:
    explicit Rclone(std::string folder) : folder_(std::move(folder)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        std::string line;  // SIZE;NAME
        const auto take = [&](std::string_view bytes) -> Result<void> {
            note_store_progress();
            for (const char byte : bytes) {
                if (all.size() == objects_max || line.size() == rclone_line_max)
                    return endless_listing(url_of(""));
                if (byte != '\n') {
                    line += byte;
                    continue;
                }
                Object object{line.substr(line.find(';') + 1)};
                std::from_chars(line.data(), line.data() + line.size(), object.size);
                all.push_back(std::move(object));
                line.clear();
            }
            return {};
        };
        // A folder that does not exist is made by the first upload.
        QUORATE_TRY(
            run_rclone({"lsf", "--files-only", "--format=sp", "--separator=;"}, {folder_}, take));
        return sorted_by_name(std::move(all));
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return read_from(name, 0, to);
    }

    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        const auto size = QUORATE_TRY(size_at(folder_ + name));
        if (!size) return refused("the object does not exist", url_of(name));
        // Without --no-traverse, rclone lists the whole folder to find this one object.
        QUORATE_TRY(run_rclone({"cat", "--no-traverse", "--offset=" + std::to_string(offset)},
                               {folder_ + name}, [&](std::string_view bytes) {
                                   offset += bytes.size();
                                   return to(bytes);
                               }));
        if (offset == *size) return {};
        return unavailable("rclone did not deliver the whole object; try again", url_of(name));
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const auto size = QUORATE_TRY(size_at(folder_ + name));
        if (size) return refused("already exists", url_of(name));
        auto run =
            QUORATE_TRY(RcloneRun::start({"rcat"}, {folder_ + name + ".part"}, ignore_output));
        return std::make_unique<RcloneUpload>(std::move(run), folder_ + name);
    }

    Result<void> remove(const std::string& name) override {
        const auto found = QUORATE_TRY(run_rclone({"deletefile"}, {folder_ + name}));
        return found ? Result<void>() : refused("the object does not exist", url_of(name));
    }

  private:
    std::string url_of(const std::string& name) const {
        return std::string(through_rclone) + folder_ + name;
    }

    std::string folder_;  // REMOTE: or REMOTE:path/
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_rclone(const std::string& url) {
    std::string folder = url.substr(through_rclone.size());
    // Without a remote, rclone would write below the working directory. A remote that is not in
    // its configuration begins with a colon: rclone::sftp:path.
    const std::size_t colon = folder.find(':', 1);
    if (colon == std::string::npos || folder.find('/') < colon)
        return refused("does not specify a remote; use rclone:REMOTE:path", url);
    if (colon + 1 < folder.size() && !folder.ends_with('/')) folder += '/';
    auto program = QUORATE_TRY(ProgramFilter::start({"rclone", "version"}, ignore_output));
    return std::make_unique<Rclone>(std::move(folder));
}

}  // namespace quorate::store
