// The configuration file of etcd, by the rules of its parser: sigs.k8s.io/yaml reads YAML 1.1 and
// turns it into JSON, which Go decodes into etcd's embed.Config.
#pragma once

#include <yaml-cpp/yaml.h>

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/config/owners_etcd.hpp"

namespace quorate::agent {

// As Go's flags and its YAML read a whole number: also "0x10", "010" and "1_000".
std::optional<std::int64_t> parse_go_integer(std::string text);

// As Go's flags and YAML 1.1 spell a switch that is on.
bool is_word_for_true(const std::string& text);

// With the names and the values that the flags of the same meaning have.
EtcdOptions options_of_etcd_file(const YAML::Node& file);

// `changes` have the names and the values of flags. The file loses its options of a discovery.
std::string changed_etcd_file(const YAML::Node& file, const EtcdOptions& changes);

}  // namespace quorate::agent
