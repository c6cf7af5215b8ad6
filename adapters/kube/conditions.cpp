#include "adapters/kube/conditions.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <utility>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::kube {
namespace {

using Status = Condition::Status;

constexpr Span patch_deadline = seconds(2);
constexpr std::string_view domain = "quorate/";

const char* text_of(Status status) {
    switch (status) {
        case Status::yes:
            return "True";
        case Status::no:
            return "False";
        case Status::unknown:
            return "Unknown";
    }
    return "?";
}

Status status_of(const std::string& text) {
    if (text == "True") return Status::yes;
    return text == "False" ? Status::no : Status::unknown;
}

const Condition* find(const std::vector<Condition>& all, const std::string& type) {
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const Condition& one) { return one.type == type; });
    return found == all.end() ? nullptr : &*found;
}

}  // namespace

std::vector<Condition> conditions_in(const Json& pod) {
    std::vector<Condition> found;
    for (const Json& one : field(pod, "/status/conditions")) {
        const std::string type = text_field(one, "/type");
        if (type.starts_with(domain))
            found.push_back({type.substr(domain.size()), status_of(text_field(one, "/status")),
                             text_field(one, "/reason"), text_field(one, "/message")});
    }
    return found;
}

std::optional<Instant> conditions_written_at(const Json& pod) {
    std::optional<Instant> last;
    for (const Json& one : field(pod, "/status/conditions"))
        if (text_field(one, "/type").starts_with(domain))
            last = std::max(last, parse_rfc3339(text_field(one, "/lastProbeTime")));
    return last;
}

PodConditions::PodConditions(std::shared_ptr<const Client> client, Pod pod, ConditionPace pace)
    : client_(std::move(client)), pod_(std::move(pod)), pace_(pace), thread_([this] { run(); }) {}

PodConditions::~PodConditions() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    changed_.notify_all();
    thread_.join();
}

void PodConditions::are(std::vector<Condition> now) {
    const std::lock_guard lock(mutex_);
    if (now == wanted_) return;
    wanted_ = std::move(now);
    changed_.notify_all();
}

bool PodConditions::published() const {
    const std::lock_guard lock(mutex_);
    return wanted_ == published_;
}

std::uint32_t PodConditions::failures() const {
    const std::lock_guard lock(mutex_);
    return failures_;
}

// False: the pause ended early because this object is destroyed.
bool PodConditions::pause(std::unique_lock<std::mutex>& lock, Span span) {
    return !changed_.wait_for(lock, std::chrono::microseconds(span.us),
                              [this] { return stopping_; });
}

void PodConditions::run() {
    Span retry;
    std::unique_lock lock(mutex_);
    for (;;) {
        const auto has_work = [this] { return stopping_ || wanted_ != published_; };
        if (published_.empty())
            changed_.wait(lock, has_work);
        else
            changed_.wait_for(lock, std::chrono::microseconds((renew_at_ - clock::since_boot()).us),
                              has_work);
        if (stopping_) return;
        Span wait = failures_ == 0 ? pace_.settle : retry;
        if (written_at_ != Instant{})
            wait = std::max(wait, written_at_ + pace_.period - clock::since_boot());
        if (!pause(lock, wait)) return;
        const std::vector<Condition> wanted = wanted_;
        lock.unlock();
        const bool done = write(wanted);
        lock.lock();
        if (done) {
            failures_ = 0;
            retry = Span{};
            published_ = wanted;
        } else {
            ++failures_;
            retry = std::clamp(retry * 2, pace_.retry_min, pace_.retry_max);
            published_.clear();  // the outcome is unknown, so all are written again
        }
    }
}

// False: to be tried again.
bool PodConditions::write(const std::vector<Condition>& wanted) {
    // Reads the conditions that were written before the agent started: an empty patch changes
    // nothing and returns the pod. So the permission to patch is enough.
    if (!there_ && !patch({})) return false;
    std::vector<Condition> differ;
    for (const Condition& one : wanted)
        if (const Condition* before = find(*there_, one.type); before == nullptr || *before != one)
            differ.push_back(one);
    if (differ.empty() && !wanted.empty() && clock::since_boot() >= renew_at_)
        differ.push_back(wanted.front());
    if (differ.empty()) return true;
    written_at_ = clock::since_boot();
    return patch(differ);
}

bool PodConditions::patch(const std::vector<Condition>& conditions) {
    // The API refuses the patch if the pod has another uid. The kubelet protects its patches in the
    // same way [pkg/util/pod PatchPodStatus].
    Json body = {{"metadata", {{"uid", pod_.uid}}}};
    for (const Condition& one : conditions) {
        Json condition = {{"type", std::string(domain) + one.type},
                          {"status", text_of(one.status)},
                          {"reason", one.reason},
                          {"message", one.message},
                          {"lastProbeTime", micro_time(clock::wall())}};
        // Set only when the status changes, not when only the text does. Left out, the old time
        // stays.
        const Condition* before = find(*there_, one.type);
        if (before == nullptr || before->status != one.status)
            condition["lastTransitionTime"] = micro_time(clock::wall());
        body["status"]["conditions"].push_back(std::move(condition));
    }
    const Resource resource{"v1", "pods", pod_.space, pod_.name};
    const auto answer = client_->patch_status(resource, body, patch_deadline);
    if (answer && answer->ok()) {
        there_ = conditions_in(answer->body);
        renew_at_ = clock::since_boot() + pace_.renewal;
        if (conditions.empty()) {
            const Span age =
                clock::wall() - conditions_written_at(answer->body).value_or(Instant{});
            renew_at_ = renew_at_ - (age < Span{} ? pace_.renewal : std::min(age, pace_.renewal));
        }
        complained_.clear();
        return true;
    }
    there_.reset();
    if (answer && answer->status != 429 && answer->status < 500)
        complain(failure_of(*answer, resource));
    return false;
}

void PodConditions::complain(const Failure& failure) {
    if (std::exchange(complained_, failure.what) != failure.what)
        std::fprintf(stderr, "quorate: cannot set the conditions of %s: %s\n",
                     failure.where.c_str(), failure.what.c_str());
}

}  // namespace quorate::kube
