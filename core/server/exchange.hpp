// How a server exchanges batches and receipts with the others. Only for core/server.
#pragma once

#include "core/server/step.hpp"

namespace quorate::server {

// calls.cpp
void take_call(Node& node, const Called& call);
void take_answer(Node& node, const Answered& answer);

// sending.cpp
consensus::Greeting greeting_of(const Node& node);
// Keeps what the participant asks for until the present input is over.
void collect(Node& node, consensus::Ready ready);
// Puts the participant's messages into the outboxes, and begins a batch where none is under way.
void send_messages(Node& node);
// To a server that does not list this server's key.
void send_own_list(Node& node, Ordinal to);
void seek(Node& node);

}  // namespace quorate::server
