// What the tests of every object store share: outcomes as text, and a clean environment.
#pragma once

#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/object_store/check.hpp"
#include "adapters/object_store/object_store.hpp"
#include "tests/contract/revisions/objects.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::store {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using Names = std::vector<std::string>;

// "ok", or the line that a person reads.
template <class T>
std::string outcome(const Result<T>& result) {
    return result ? "ok" : result.error().where + ": " + result.error().what;
}

// The outcome of opening and listing the store.
inline std::string listing_of(const std::string& url) {
    const auto store = open_store(url);
    return store ? outcome((*store)->objects()) : outcome(store);
}

inline Names names_of(ObjectStore& store) {
    const auto all = store.objects();
    if (!all) return {outcome(all)};
    Names names;
    for (const Object& object : *all)
        names.push_back(object.name);
    return names;
}

// The bytes from `offset` on, or the failure.
inline std::string get_from(ObjectStore& store, const std::string& name, std::uint64_t offset) {
    std::string all;
    const auto read = store.read_from(name, offset, [&](std::string_view bytes) {
        all += bytes;
        return Result<void>();
    });
    return read ? all : outcome(read);
}

// Calls `work` with "0", "1" and so on, on as many threads as a store allows. Returns the results.
inline Names on_each_thread(const std::function<std::string(const std::string&)>& work) {
    Names results(parallel_calls_max);
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < results.size(); ++i)
        threads.emplace_back([&, i] { results[i] = work(std::to_string(i)); });
    threads.clear();
    return results;
}

// No credentials of the person or of the machine that runs the tests reach a store.
struct StoreTest : testing::Test {
    StoreTest() {
        for (char** variable = environ; *variable != nullptr; ++variable) {
            const std::string line = *variable;
            if (line.starts_with("AWS_") || line.starts_with("RCLONE_"))
                changed.push_back(line.substr(0, line.find('=')));
        }
        unset_all();
        set("AWS_EC2_METADATA_DISABLED", "true");
        set("AWS_SHARED_CREDENTIALS_FILE", dir / "credentials");
        set("DOCKER_CONFIG", dir.path());
        set("RCLONE_CONFIG", dir / "rclone.conf");
        set("QUORATE_STORE_SECRETS_DIR", dir / "secrets");
        set("no_proxy", "*");
    }
    ~StoreTest() override {
        unset_all();
        ::setenv("PATH", path.c_str(), 1);
    }

    void set(const std::string& name, const std::string& value) {
        ::setenv(name.c_str(), value.c_str(), 1);
        changed.push_back(name);
    }
    void unset_all() const {
        for (const std::string& name : changed)
            ::unsetenv(name.c_str());
    }
    void write_secret(const std::string& name, const std::string& value) const {
        std::filesystem::create_directories(dir / "secrets");
        std::ofstream(dir / "secrets" / name) << value << "\n";
    }

    test::TempDir dir;
    const std::string path = test::variable("PATH");
    Names changed;
};

}  // namespace quorate::store
