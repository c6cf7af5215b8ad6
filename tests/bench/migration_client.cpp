// The clients of tests/bench/migration_bench.py.
//
//   migration_client write OLD NEW FILE RATE
//       writes to etcd or kine at OLD until that refuses, and to NEW as soon as FILE exists; prints
//       how long no write succeeded, in milliseconds. RATE: writes a second, at most
//   migration_client copy STATE_DB NEW
//       puts each key that exists to NEW, one request each, as tools do that know only etcd's API;
//       prints the seconds
//
// NEW: its URL, with the certificates of the environment (ETCDCTL_CACERT, ETCDCTL_CERT,
// ETCDCTL_KEY) for https.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "adapters/etcd/client.hpp"
#include "adapters/revisions/import/kine_log.hpp"
#include "adapters/revisions/record.hpp"

namespace {

using namespace quorate;
using Clock = std::chrono::steady_clock;

std::unique_ptr<etcd::Client> client_of(const std::string& url) {
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://"))
        tls = etcd::Tls{std::getenv("ETCDCTL_CACERT"), std::getenv("ETCDCTL_CERT"),
                        std::getenv("ETCDCTL_KEY")};
    auto client = etcd::Client::create({url, ""}, tls);
    if (client) return std::move(*client);
    std::fprintf(stderr, "%s\n", client.error().what.c_str());
    std::exit(1);
}

double seconds_since(Clock::time_point begin) {
    return std::chrono::duration<double>(Clock::now() - begin).count();
}

int write(const std::string& from, const std::string& to, const std::string& file, double rate) {
    const auto old_store = client_of(from);
    const auto new_store = client_of(to);
    auto last = Clock::now();
    int number = 0;
    const auto put = [&](etcd::Client& store) {
        const std::string key = "/registry/bench/" + std::to_string(++number);
        return std::holds_alternative<Revision>(store.put(key, std::string(500, 'x'), seconds(5)));
    };
    for (const auto begin = last; put(*old_store);) {
        last = Clock::now();
        const std::chrono::duration<double> due(number / rate);
        std::this_thread::sleep_until(begin + due);  // the rate of writes
    }
    std::printf("{\"writes\": %d, ", number - 1);
    while (!std::filesystem::exists(file) || !put(*new_store))
        std::this_thread::sleep_for(std::chrono::milliseconds(1));  // the measure's resolution
    std::printf("\"stopped_ms\": %.0f}\n", seconds_since(last) * 1000);
    return 0;
}

int copy(const std::string& file, const std::string& to) {
    const auto database = sql::open_sqlite(file, sql::Access::read);
    if (!database) return 1;
    std::map<std::string, std::string> keys;
    revisions::KineLog log;
    const Revision newest{std::numeric_limits<std::int64_t>::max()};
    const auto read =
        (*database)->run(revisions::kine_rows(Revision{}, newest), [&](const auto& row) {
            const auto taken = log.take(row);
            if (!taken) return;
            if (taken->change.deletes)
                keys.erase(taken->change.key);
            else
                keys[taken->change.key] = revisions::user_value(taken->change.record);
        });
    if (!read) return 1;
    const auto target = client_of(to);
    const auto begin = Clock::now();
    for (const auto& [key, value] : keys)
        if (!std::holds_alternative<Revision>(target->put(key, value, seconds(30)))) return 1;
    std::printf("{\"keys\": %zu, \"seconds\": %.2f}\n", keys.size(), seconds_since(begin));
    return 0;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc == 6) return write(argv[2], argv[3], argv[4], std::atof(argv[5]));
    return argc == 4 ? copy(argv[2], argv[3]) : 2;
}
