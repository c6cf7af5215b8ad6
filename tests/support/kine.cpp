#include "tests/support/kine.hpp"

#include <fstream>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <thread>

#include "adapters/base/base64.hpp"
#include "tests/support/environment.hpp"

namespace quorate::test {

namespace fs = std::filesystem;
using Json = nlohmann::json;

std::ostream& operator<<(std::ostream& out, const KeyState& key) {
    return out << key.created << " " << key.modified << " " << key.value << " " << key.has_lease;
}

Keys keys_of(std::vector<std::string> etcdctl) {
    for (const char* word : {"get", "/", "--prefix", "--write-out=json", "--command-timeout=3m"})
        etcdctl.emplace_back(word);
    const Ran listed = run(etcdctl);
    if (listed.status != 0) throw std::runtime_error("cannot list the keys: " + listed.err);
    const Json answer = Json::parse(listed.out);
    Keys all;
    for (const Json& kv : answer.value("kvs", Json::array()))
        all[*from_base64(kv["key"].get<std::string>())] = {
            kv.value("create_revision", std::int64_t{0}), kv.value("mod_revision", std::int64_t{0}),
            *from_base64(kv.value("value", "")), kv.value("lease", std::int64_t{0}) != 0};
    return all;
}

fs::path Kine::program() {
    const fs::path built = fs::path(variable("QUORATE_KUBE_DIR")) / "kine" / "kine";
    return fs::exists(built) ? built : fs::path();
}

Kine::Kine(fs::path dir, std::string endpoint)
    : dir_(std::move(dir)), endpoint_(std::move(endpoint)) {}

void Kine::start(const std::vector<std::string>& arguments) {
    std::vector<std::string> command{program(), "--endpoint=" + endpoint_,
                                     "--listen-address=" + address_, "--metrics-bind-address=0"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    process_.start(command, dir_ / "kine.log");
    if (!eventually([&] { return etcdctl({"get", "x"}).status == 0; }))
        throw std::runtime_error("kine does not answer; see " + (dir_ / "kine.log").string());
}

std::vector<std::string> Kine::client() const {
    return {"env", "ETCDCTL_API=3", "etcdctl", "--endpoints", address_};
}

Ran Kine::etcdctl(std::vector<std::string> words) const {
    auto command = client();
    command.insert(command.end(), words.begin(), words.end());
    return run(command);
}

bool Kine::write(const std::string& key, const std::string& what) {
    const Json found =
        Json::parse(etcdctl({"get", key, "--write-out", "json"}).out, nullptr, false);
    if (!found.is_object()) return false;
    const Json kvs = found.value("kvs", Json::array());
    const std::int64_t before = kvs.empty() ? 0 : kvs[0]["mod_revision"].get<std::int64_t>();
    const fs::path file =
        dir_ / ("txn-" + std::to_string(std::hash<std::thread::id>()(std::this_thread::get_id())));
    std::ofstream(file) << "mod(\"" << key << "\") = \"" << before << "\"\n\n"
                        << what << "\n\n"
                        << (before == 0 ? "" : "get " + key + "\n") << "\n";
    return run({"sh", "-c",
                "ETCDCTL_API=3 etcdctl --endpoints " + address_ + " txn < " + file.string()})
        .out.starts_with("SUCCESS");
}

std::string kine_in(const fs::path& database) {
    return "sqlite://" + database.string() + "?_journal=WAL&cache=shared&_busy_timeout=30000";
}

}  // namespace quorate::test
