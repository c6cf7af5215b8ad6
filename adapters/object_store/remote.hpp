// A store that only another process can reach, such as a directory in a pod. That process runs
// serve_store() on its standard input and output, and this one reads the store through it:
//
//     reach_through("file:///backup", {"kubectl", "exec", "--stdin", pod, "--", "quorate", ...});
//     const auto store = open_store("file:///backup");
//
// Such a store can be listed and read, but not changed. Each call that runs in parallel with
// others starts the command once more.
#pragma once

#include <iosfwd>
#include <memory>
#include <string>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

// From now on open_store(url) in this process starts `command`. Like a change of the environment,
// it must be made before other threads open stores.
void reach_through(const std::string& url, std::vector<std::string> command);

// Null: reach_through() was not called for this URL.
std::unique_ptr<ObjectStore> open_remote(const std::string& url);

// Answers requests until `in` ends.
void serve_store(ObjectStore& store, std::istream& in, std::ostream& out);

}  // namespace quorate::store
