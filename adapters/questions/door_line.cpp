#include "adapters/questions/door_line.hpp"

#include "adapters/base/random.hpp"
#include "adapters/base/units.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/questions/program_line.hpp"

namespace quorate::questions {
namespace {

constexpr Span reply_patience = minutes(1);  // beyond the work of the question
constexpr Span wait_of_one_post = seconds(1);
constexpr Span post_deadline = seconds(30);  // for the largest reply on a slow network
constexpr Span ping_deadline = seconds(5);   // a busy server must not count as one that is off
constexpr Span closing_deadline = seconds(3);

struct Posted {
    std::uint64_t line = 0;
    std::uint64_t number = 0;  // of the request on that line, from 1; 0 closes the line
    std::string request = {};
};

}  // namespace
}  // namespace quorate::questions

template <>
struct quorate::JsonFields<quorate::questions::Posted> {
    static void of(auto& field, auto& x) {
        field("line", x.line);
        field("number", x.number);
        field("request", x.request);
    }
};

namespace quorate::questions {

DoorLine::DoorLine(Post post) : post_(std::move(post)), id_(random_number()) {}

// Otherwise the door closes the line after OpenLines::silence_max.
DoorLine::~DoorLine() {
    if (!door_answers_) return;
    static_cast<void>(post_(json_line(encoded(Posted{id_})), closing_deadline).has_value());
}

Result<std::string> DoorLine::call(const std::string& request, Span work) {
    if (work_of_agent(request)) return post_(request, work);
    // This finds out soon that a server is off.
    if (requests_ == 0) QUORATE_TRY(post_("", ping_deadline));
    const std::string body = json_line(encoded(Posted{id_, ++requests_, request}));
    const Span deadline = reply_patience + work;
    for (const Instant end = clock::since_boot() + deadline; clock::since_boot() < end;) {
        Result<std::string> reply = post_(body, post_deadline);
        door_answers_ = reply.has_value();
        if (!reply || !reply->empty()) return reply;
    }
    return failure_of(FailureCause::unreachable,
                      {FailureKind::unknown, "timed out after " + to_text(deadline), ""});
}

struct OpenLines::Open {
    Instant used;  // under OpenLines::mutex_; the others are under `mutex`
    std::mutex mutex;
    std::unique_ptr<ProgramLine> program;
    std::uint64_t number = 0;  // of the last request
    std::string reply;         // to that; empty: it is not there yet
};

Result<std::shared_ptr<OpenLines::Open>> OpenLines::find_or_open(std::uint64_t id, bool is_new) {
    const std::lock_guard guard(mutex_);
    if (!lines_.contains(id)) {
        if (!is_new) return unknown("the server was restarted meanwhile; try again", "");
        if (lines_.size() >= lines_max)
            return unavailable("too many commands ask this server at once; try again", "");
        const auto open = std::make_shared<Open>();
        open->program = QUORATE_TRY(ProgramLine::start({command_}));
        lines_[id] = open;
    }
    lines_[id]->used = clock::since_boot();
    return lines_[id];
}

std::string OpenLines::respond(const std::string& body) {
    if (body.empty()) return "";
    if (const auto work = work_of_agent(body)) return pass_to_agent(agent_socket_, body, *work);
    const auto posted = decoded<Posted>(parse_json(body));
    if (posted.number == 0) {
        close_where([&](std::uint64_t id, const Open&) { return id == posted.line; });
        return "";
    }
    if (posted.request.size() > request_size_max || posted.request.find('\n') != std::string::npos)
        return reply_with({FailureKind::refused, "the question is not one short line", "",
                           FailureCause::too_large});
    close_silent(silence_max);
    const auto found = find_or_open(posted.line, posted.number == 1);
    if (!found) return reply_with(found.error());
    Open& open = **found;
    const std::lock_guard guard(open.mutex);
    if (posted.number == open.number + 1 && (open.number == 0 || !open.reply.empty())) {
        open.number = posted.number;
        open.reply.clear();
        open.program->send(posted.request);
    }
    if (posted.number != open.number)
        return reply_with({FailureKind::refused, "the question is out of order", ""});
    if (open.reply.empty()) {
        auto reply = open.program->receive(wait_of_one_post);
        open.reply = reply ? std::move(*reply).value_or("") : reply_with(reply.error());
    }
    return open.reply;
}

void OpenLines::close_silent(Span silence) {
    const Instant now = clock::since_boot();
    close_where([&](std::uint64_t, const Open& open) { return open.used + silence <= now; });
}

void OpenLines::close_where(const std::function<bool(std::uint64_t, const Open&)>& is_over) {
    std::vector<std::shared_ptr<Open>> closed;  // their programs end after the lock is released
    const std::lock_guard guard(mutex_);
    std::erase_if(lines_, [&](const auto& line) {
        if (!is_over(line.first, *line.second)) return false;
        closed.push_back(line.second);
        return true;
    });
}

}  // namespace quorate::questions
