// The clients of tests/bench/care_bench.py. URLS: client URLs without TLS, separated by commas.
//
//   load_client fill URLS PREFIX MIB     puts new keys of 64 KiB
//   load_client churn URLS MIB RATE      overwrites 16 keys at RATE MiB a second; never compacts
//   load_client trickle URLS             puts a small key every 10 ms until its input ends
//
// A request that fails goes to the next member, as with etcd's own client. Prints how many failed
// on all members, and the slowest in milliseconds.
#include <poll.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <random>
#include <sstream>
#include <thread>

#include "adapters/etcd/client.hpp"

namespace {

using namespace quorate;
using Clock = std::chrono::steady_clock;

constexpr int values_a_mib = 16;

class Writer {
  public:
    explicit Writer(const std::string& urls) {
        std::istringstream list(urls);
        for (std::string url; std::getline(list, url, ',');)
            members_.push_back(etcd::Client::create({url, ""}, std::nullopt).value());
    }

    void put(int number, const std::string& key, const std::string& value) {
        const auto begin = Clock::now();
        bool done = false;
        for (std::size_t i = 0; i < members_.size() && !done; ++i) {
            etcd::Client& member =
                *members_[(static_cast<std::size_t>(number) + i) % members_.size()];
            done = std::holds_alternative<Revision>(member.put(key, value, seconds(120)));
        }
        const std::lock_guard lock(mutex_);
        ++requests_;
        failed_ += !done;
        slowest_ = std::max(slowest_, Clock::now() - begin);
    }

    void print() const {
        std::printf("{\"requests\": %d, \"failed\": %d, \"slowest_ms\": %.1f}\n", requests_,
                    failed_, std::chrono::duration<double, std::milli>(slowest_).count());
    }

  private:
    std::vector<std::unique_ptr<etcd::Client>> members_;
    std::mutex mutex_;
    int requests_ = 0;
    int failed_ = 0;
    Clock::duration slowest_{};
};

// A quarter of it is random, so it compresses about as well as the objects of Kubernetes.
std::string large_value(int number) {
    std::string value((1 << 20) / values_a_mib - 256, ' ');  // with its key it fills whole pages
    std::minstd_rand random(static_cast<unsigned>(number) + 1);
    for (std::size_t i = 0; i < value.size() / 4; ++i)
        value[i] = static_cast<char>(random() >> 8);
    return value;
}

void fill(Writer& writer, const std::string& prefix, int mib) {
    constexpr int threads = 12;
    std::vector<std::jthread> all;
    for (int first = 0; first < threads; ++first)
        all.emplace_back([&, first] {
            for (int i = first; i < mib * values_a_mib; i += threads)
                writer.put(i, prefix + std::to_string(i), large_value(i));
        });
}

void churn(Writer& writer, int mib, double mib_a_second) {
    const std::chrono::duration<double> pause(1 / (mib_a_second * values_a_mib));
    for (int i = 0; i < mib * values_a_mib; ++i) {
        const auto next = Clock::now() + pause;
        writer.put(i, "churn/" + std::to_string(i % 16), large_value(i));
        std::this_thread::sleep_until(next);  // the rate of writes
    }
}

void trickle(Writer& writer) {
    pollfd input{0, POLLIN, 0};
    for (int i = 0; ::poll(&input, 1, 10) == 0; ++i)
        writer.put(i, "small", "x");
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() != 2 && words.size() != 4) return 2;
    Writer writer(words[1]);
    if (words.size() == 2)
        trickle(writer);
    else if (words[0] == "fill")
        fill(writer, words[2], std::stoi(words[3]));
    else
        churn(writer, std::stoi(words[2]), std::stod(words[3]));
    writer.print();
}
