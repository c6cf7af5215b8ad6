// What lies in a store of backups: the manifest of a snapshot, and the changes after it.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/packing.hpp"

namespace {

using quorate::Result;

// Its only object is the input, compressed: the fuzzer could not guess a checksum of zstd.
class OneObject final : public quorate::store::ObjectStore {
  public:
    explicit OneObject(std::string_view bytes) : bytes_(bytes) {}
    Result<std::vector<quorate::store::Object>> objects() override { return {}; }
    Result<void> read(const std::string&, const quorate::store::Sink& to) override {
        quorate::store::Packer packer(to);
        auto written = packer.write(bytes_);
        return written ? packer.finish() : written;
    }
    Result<std::unique_ptr<quorate::store::Upload>> create(const std::string&) override {
        return quorate::refused("is read only", "");
    }
    Result<void> remove(const std::string&) override { return {}; }

  private:
    std::string_view bytes_;
};

// The fuzzer could not guess a manifest's own hash either.
std::string with_own_hash(const std::string& text) {
    nlohmann::json json = quorate::parse_json(text);
    if (!json.is_object()) return text;
    json.erase("manifest_sha256");
    quorate::Sha256 hash;
    hash.add(json.dump());
    json["manifest_sha256"] = quorate::hex_of(hash.finish());
    return json.dump();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    using namespace quorate::backup;
    const std::string input(reinterpret_cast<const char*>(bytes), size);
    if (const auto manifest = parse_manifest(with_own_hash(input), "x"); manifest)
        if (to_json(*parse_manifest(to_json(*manifest), "x")) != to_json(*manifest))
            __builtin_trap();
    parse_ancestry(input);
    snapshot_of(input);
    OneObject store(input);
    quorate::revisions::LeaseTimes leases;
    const auto see = [](const quorate::etcd::Change&) {};
    (void)read_piece(store, {"x", {}, {}, {}, false}, {}, see, leases);
    (void)times_in(store, {"x", {}, quorate::Revision{100}, {}, false}, {});
    Manifest base;
    base.name = "x";
    pieces_of({{"x." + input, 1}}, base);
    return 0;
}
