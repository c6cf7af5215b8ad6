// Takes a snapshot, whichever way leads to the member: `quorate snapshot create` and
// `kubectl quorate snapshot create`.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "tools/cli/command_line.hpp"
#include "tools/quorate/remote/member.hpp"

namespace quorate::cli {

struct NewSnapshotArguments {
    std::string store;
    std::string keep;
    std::vector<std::string> public_keys;
    std::string output = "text";
    Consent give_up;
};

inline constexpr const char* store_help =
    "file:///path, s3://bucket/prefix, oci://registry/repository, rclone:REMOTE:path, or "
    "container:///path in a pod";

void add_new_snapshot(const Verb& verb, NewSnapshotArguments& arguments);

// `workplace`: a directory with room for the whole database. `find`: is called when the store and
// the rules are known to be right.
Exit create_snapshot(const NewSnapshotArguments& arguments, const std::filesystem::path& workplace,
                     const std::function<Result<ServingMember>()>& find);

}  // namespace quorate::cli
