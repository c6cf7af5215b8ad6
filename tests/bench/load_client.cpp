// The clients of tests/bench/targets. URLS: client URLs, separated by commas. PKI: a folder with
// ca.crt, client.crt and client.key.
//
//   load_client PKI URLS fill PREFIX MIB   puts new keys of 64 KiB
//   load_client PKI URLS saturate          eight clients put small keys as fast as they can
//   load_client PKI URLS trickle           one client puts a small key every 5 ms
//   load_client PKI URLS overlap           a put begins every 10 ms at the first member, whether or
//                                          not the last has ended; a failed put ends at "inf"
//
// The last three go on until their input ends. A client stays with one member, and goes to the next
// when a request fails, as etcd's own does. Prints a line for each put: when it began and when it
// was acknowledged, in seconds of CLOCK_MONOTONIC. Fails if no member takes a put for minutes.
#include <poll.h>

#include <chrono>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <sstream>
#include <thread>

#include "adapters/etcd/client.hpp"

namespace {

using namespace quorate;

constexpr int values_a_mib = 16;
constexpr Span patience = minutes(3);

double now_s() {
    return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch())
        .count();
}

class Writer {
  public:
    Writer(const std::filesystem::path& pki, const std::string& urls, int first)
        : member_(static_cast<std::size_t>(first)) {
        const etcd::Tls tls{pki / "ca.crt", pki / "client.crt", pki / "client.key"};
        std::istringstream list(urls);
        for (std::string url; std::getline(list, url, ',');) {
            members_.push_back(etcd::Client::create({url, ""}, tls).value());
            members_.back()->status(seconds(1));  // so that no put waits for a handshake
        }
    }

    void put(const std::string& key, const std::string& value) {
        const double began = now_s();
        while (!std::holds_alternative<Revision>(
            members_[member_ % members_.size()]->put(key, value, patience))) {
            ++member_;
            if (seconds(static_cast<std::int64_t>(now_s() - began)) > patience) std::_Exit(1);
        }
        std::printf("%.6f %.6f\n", began, now_s());
    }

    void put_once(const std::string& key) {
        const double began = now_s();
        const bool is_done =
            std::holds_alternative<Revision>(members_.front()->put(key, "x", seconds(15)));
        std::printf("%.6f %.6f\n", began, is_done ? now_s() : HUGE_VAL);
    }

  private:
    std::vector<std::unique_ptr<etcd::Client>> members_;
    std::size_t member_;
};

// A quarter of it is random, so it compresses about as well as the objects of Kubernetes.
std::string large_value(int number) {
    std::string value((1 << 20) / values_a_mib - 256, ' ');  // with its key it fills whole pages
    std::minstd_rand random(static_cast<unsigned>(number) + 1);
    for (std::size_t i = 0; i < value.size() / 4; ++i)
        value[i] = static_cast<char>(random() >> 8);
    return value;
}

bool input_ends_within(int milliseconds) {
    pollfd input{0, POLLIN, 0};
    return ::poll(&input, 1, milliseconds) != 0;
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const bool fills = words.size() == 5 && words[2] == "fill";
    if (!fills && words.size() != 3) return 2;
    if (words[2] == "overlap") {
        Writer writer(words[0], words[1], 0);
        std::vector<std::jthread> puts;
        while (!input_ends_within(10))
            puts.emplace_back([&] { writer.put_once("small/0"); });
        return 0;
    }
    const bool trickles = words[2] == "trickle";
    const int clients = trickles ? 1 : 8;
    std::vector<std::jthread> threads;
    for (int client = 0; client < clients; ++client)
        threads.emplace_back([&, client] {
            Writer writer(words[0], words[1], client);
            if (fills)
                for (int i = client; i < std::stoi(words[4]) * values_a_mib; i += clients)
                    writer.put(words[3] + std::to_string(i), large_value(i));
            while (!fills && !input_ends_within(trickles ? 5 : 0))
                writer.put("small/" + std::to_string(client), "x");
        });
}
