// Reads decisions from a journal and puts them into words. A journal is a directory, also that of a
// running agent, or an exported file.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/migration/state.hpp"
#include "adapters/questions/questions.hpp"
#include "core/server/journal.hpp"

namespace quorate::questions {

enum class DecisionKinds { all, main };  // Explained::is_main

Result<std::unique_ptr<journal::Source>> open_source(const std::filesystem::path& path);

// The last `count` records in which something was decided, oldest first.
Result<std::vector<Explained>> last_decisions(const journal::Source& source, std::size_t count,
                                              DecisionKinds which);
// Without the steps of a migration. `replica`: the journal's owner, unless it names one.
Result<ReplicaDecisions> read_decisions(const std::filesystem::path& journal, Ordinal replica,
                                        const Decisions& asked);

// The first record that is not older than `since`, or is damaged. The last one if all are older.
EventSeq first_record_since(const journal::Source& source, Instant since);

// Every record from `from` on, with or without a decision.
Result<void> for_each_record(const journal::Source& source, EventSeq from,
                             const std::function<void(const Explained&)>& visit);

// "quorate-2", or in a pod "db-2", is replica 2; nullopt: another kind of owner.
std::optional<Ordinal> replica_of(const journal::Source& source);

// The journal of a server, in the form of an agent's. The events have no numbers, and each reason
// begins with `server_prefix`. A journal that cannot be read has no decisions.
std::vector<Explained> server_decisions(const std::filesystem::path& journal);
Explained explained(const server::JournalEntry& entry);
inline constexpr std::string_view server_prefix = "server: ";

// The journal of a migration, in the form of an agent's. The events have no numbers.
std::vector<Explained> migration_decisions(const migration::MigrationFiles& files);
// What the rules saw before this entry; empty: only that the last task is done.
std::string seen_by_migration(const migration::MigrationEntry& entry);

}  // namespace quorate::questions
