// The Kubernetes of tools/e2e-kube. `tools/e2e-kube test` starts this program in a network where
// the API is reachable and the cluster's names resolve. Frequent reads use the API directly.
// Changes are made as a person makes them, with kubectl, helm and tools/e2e-kube.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "adapters/kube/client.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::kube_e2e {

using Json = nlohmann::json;
using Words = std::vector<std::string>;
using namespace test;

// True if this program runs where a cluster is.
bool is_here();

std::string cluster_domain();  // such as cluster.local

const kube::Client& api();  // as the administrator

Ran kubectl(Words words);
// Returns the output. Throws with the error message if the command fails.
std::string must_kubectl(Words words);
std::string must_helm(Words words);
// tools/e2e-kube WORDS: causes failures of nodes and of the API server.
std::string lab(Words words);
// Builds an image by tools/image with these arguments and the product under test, and imports it
// into every node under this name. Done once in a program.
void import_image(const std::string& name, const Words& how = {});

// Null: it does not exist, or the server does not answer just now.
Json object(const kube::Resource& resource);

// The body of an HTTP answer with status 200; empty otherwise.
std::string page(const std::string& url);

// The requests of the pods of this namespace's release to the API server so far, as its audit log
// has them.
std::vector<Json> asked_by_agents_of(const std::string& space);

// Volumes are directories of this machine.
std::string volume_directory(const std::string& volume);

std::string source_root();

}  // namespace quorate::kube_e2e
