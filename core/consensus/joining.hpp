// How a machine becomes a server: whether it founds a cluster, joins one, or does neither, and
// whether a cluster admits it.
//
// Founding is an act, never a setting. A machine founds only when a person asks for it in this very
// command, and nothing hints at a cluster that exists.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "core/consensus/contacts.hpp"

namespace quorate::consensus {

enum class DirectoryContent : std::uint8_t {
    nothing,
    server,
    removed_server,  // its data is set aside
    other,           // such as the data of another etcd
};

// Of a machine that a person, or this server's memory, names as a way into the cluster.
enum class DoorAnswer : std::uint8_t { silent, is_self, has_no_cluster, has_cluster };

struct StartFacts {
    DirectoryContent directory = DirectoryContent::nothing;
    // Known from outside the directory.
    bool was_a_server = false;
    bool was_on_another_mount = false;

    bool asks_to_found = false;
    bool asks_to_start_over = false;
    std::vector<DoorAnswer> doors = {};  // in the order in which they were named
    bool is_called = false;              // servers of some cluster keep trying this address
};

enum class StartVerdict : std::uint8_t {
    run,
    join,
    found,
    ask_again,
    refuse_unmounted,
    refuse_other_data,
    refuse_removed,
    refuse_called,
    refuse_unasked,
};

StartVerdict judge_start(const StartFacts& facts);

struct Applicant {
    std::string name;
    ServerId id;
    std::string address;
    Version etcd;
    bool is_unattended = false;  // it has lost its data, and asks with the token that it remembers
    Credentials credentials = {};
};

struct AdmissionRefusal {
    std::string text;         // the cause and the next step
    bool is_passing = false;  // the applicant is to ask again
};

// `self`: the server that is asked. A server keeps its name until it has been silent for
// `unresponsive_after`, unless the applicant is at its address. An unattended applicant waits for
// that. But if the server answers elsewhere, the applicant is a copy of its machine. It must give
// up, or it would take the name at the next long reboot of that server.
std::variant<AdmitServer, AdmissionRefusal> plan_admission(const Applicant& applicant,
                                                           const SharedState& state, Ordinal self,
                                                           const Contacts& contacts,
                                                           Span unresponsive_after, Instant now);

// Up to 63 letters, digits, dots, hyphens and underscores.
bool is_server_name(const std::string& name);

}  // namespace quorate::consensus
