// A page whose making may block, such as the page of another process. A worker thread makes it, and
// all callers that ask meanwhile get that one result. So the loop never waits, and any number of
// callers costs the other process one request at a time.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/http/server.hpp"

namespace quorate::http {

class SharedPage {
  public:
    // `make` runs on a thread of `tasks`, which must be stopped before this object is destroyed.
    // `kept`: for how long a result also answers later callers.
    SharedPage(Tasks& tasks, std::function<Page()> make, Span kept = {})
        : tasks_(tasks), make_(std::move(make)), kept_(kept) {}

    // To be called on the loop.
    void get(Respond respond) {
        if (last_ && clock::since_boot() < last_until_) return respond(*last_);
        last_.reset();
        waiting_.push_back(std::move(respond));
        // A server has no more connections than this, so it has closed the oldest one.
        if (waiting_.size() > connections_max) waiting_.pop_front();
        if (waiting_.size() > 1) return;
        tasks_.run(
            [this] { return std::function<void()>([this, page = make_()] { made(page); }); });
    }

  private:
    void made(const Page& page) {
        if (kept_ != Span{}) last_ = page;
        last_until_ = clock::since_boot() + kept_;
        for (const Respond& respond : std::exchange(waiting_, {}))
            respond(page);
    }

    Tasks& tasks_;
    const std::function<Page()> make_;
    const Span kept_;
    std::deque<Respond> waiting_;
    std::optional<Page> last_;
    Instant last_until_;
};

}  // namespace quorate::http
