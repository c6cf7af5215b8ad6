#include "adapters/object_store/check.hpp"

#include <algorithm>
#include <optional>

#include "adapters/base/random.hpp"

namespace quorate::store {
namespace {

// An object whose content is its name, repeated. It is never held in memory.
struct Sample {
    std::string name;
    std::uint64_t size = 0;

    char at(std::uint64_t offset) const { return name[offset % name.size()]; }
};

Result<std::unique_ptr<Upload>> send(ObjectStore& store, const Sample& sample) {
    auto upload = store.create(sample.name);
    if (!upload) return upload;
    std::string block;
    while (block.size() < std::size_t{1} << 16)
        block += sample.name;
    for (std::uint64_t sent = 0; sent < sample.size; sent += block.size())
        QUORATE_TRY((*upload)->write(std::string_view(block).substr(0, sample.size - sent)));
    return upload;
}

Result<void> write(ObjectStore& store, const Sample& sample) {
    const auto upload = send(store, sample);
    return upload ? (*upload)->finish() : std::unexpected(upload.error());
}

Result<void> find_in_list(ObjectStore& store, const Sample& sample) {
    const auto all = QUORATE_TRY(store.objects());
    const bool found = std::any_of(all.begin(), all.end(), [&](const Object& one) {
        return one.name == sample.name && one.size == sample.size;
    });
    if (found) return {};
    return refused("the list lacks an object that was just written", sample.name);
}

Result<void> compare(ObjectStore& store, const Sample& sample, std::uint64_t offset) {
    const auto differs = refused("the data read back differs from what was written", sample.name);
    std::uint64_t next = offset;
    QUORATE_TRY(store.read_from(sample.name, offset, [&](std::string_view bytes) -> Result<void> {
        for (const char byte : bytes)
            if (next == sample.size || byte != sample.at(next++)) return differs;
        return {};
    }));
    return next == sample.size ? Result<void>() : differs;
}

// Collects failures into one line. The first failure gives the kind and the place.
class Findings {
  public:
    bool passes(const char* consequence, const Result<void>& tried) {
        if (tried) return true;
        const std::string what = consequence + (": " + tried.error().what);
        if (all_)
            all_->what += "; also, " + what;
        else
            all_ = Failure{tried.error().kind, what, tried.error().where};
        return false;
    }
    Result<void> result() const { return all_ ? std::unexpected(*all_) : Result<void>(); }

  private:
    std::optional<Failure> all_;
};

}  // namespace

Result<void> check_store(ObjectStore& store, StoreUse use) {
    constexpr const char* no_read =
        "restores and continuous backups would fail, because objects cannot be read";
    constexpr const char* no_parts = "backups would fail, because large objects cannot be written";
    constexpr const char* no_delete =
        "prune and --keep would fail, because objects cannot be deleted";
    const std::string name = "quorate-check-" + std::to_string(random_number());
    const Sample small{name, 64};
    const Sample large{name + "-large", upload_part_size + 64};
    const bool everything = use == StoreUse::everything;

    Findings findings;
    if (!findings.passes("backups would fail, because objects cannot be written",
                         write(store, small)))
        return findings.result();
    findings.passes("restores and continuous backups would fail, because objects cannot be listed",
                    find_in_list(store, small));
    const bool readable =
        findings.passes(no_read, compare(store, small, 0)) &&
        findings.passes("restores could fail, because a download cannot be resumed",
                        compare(store, small, small.size / 2));
    if (const auto removed = store.remove(small.name); !removed) {
        if (everything) findings.passes(no_delete, removed);
        // A finished large object would stay for ever, so this upload is abandoned.
        if (const auto sent = send(store, large); !sent)
            findings.passes(no_parts, std::unexpected(sent.error()));
        return findings.result();
    }
    if (!findings.passes(no_parts, write(store, large))) return findings.result();
    if (readable) findings.passes(no_read, compare(store, large, 0));
    if (const auto removed = store.remove(large.name); everything)
        findings.passes(no_delete, removed);
    return findings.result();
}

}  // namespace quorate::store
