#include "adapters/object_store/packing.hpp"

#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorate::store {
namespace {

constexpr std::size_t frame_size = 4 << 20;
constexpr int level = 3;
constexpr std::uint32_t skippable_frame = 0x184D2A5E;
constexpr std::uint32_t seek_table = 0x8F92EAB1;
constexpr std::size_t table_footer = 9;  // number of frames, flags, seek_table

void put(std::string& bytes, std::uint32_t number) {
    for (int i = 0; i < 4; ++i)
        bytes += static_cast<char>(number >> (8 * i));
}

}  // namespace

struct Packer::Parts {
    explicit Parts(Sink sink) : to(std::move(sink)) {
        ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level);
        ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
        frame.reserve(frame_size);
    }
    Parts(const Parts&) = delete;
    Parts& operator=(const Parts&) = delete;
    ~Parts() { ZSTD_freeCCtx(context); }

    Result<void> flush() {
        packed.resize(ZSTD_compressBound(frame.size()));
        const std::size_t size =
            ZSTD_compress2(context, packed.data(), packed.size(), frame.data(), frame.size());
        if (ZSTD_isError(size) != 0) return refused(ZSTD_getErrorName(size), "zstd");
        put(sizes, static_cast<std::uint32_t>(size));
        put(sizes, static_cast<std::uint32_t>(frame.size()));
        ++frames;
        frame.clear();
        return to({packed.data(), size});
    }

    Sink to;
    ZSTD_CCtx* context = ZSTD_createCCtx();
    std::string frame;
    std::vector<char> packed;
    std::string sizes;  // of each frame, packed and not
    std::uint32_t frames = 0;
};

Packer::Packer(Sink to) : parts_(std::make_unique<Parts>(std::move(to))) {}
Packer::~Packer() = default;

Result<void> Packer::write(std::string_view bytes) {
    while (!bytes.empty()) {
        const std::size_t room = frame_size - parts_->frame.size();
        parts_->frame += bytes.substr(0, room);
        bytes.remove_prefix(std::min(room, bytes.size()));
        if (parts_->frame.size() < frame_size) continue;
        QUORATE_TRY(parts_->flush());
    }
    return {};
}

Result<void> Packer::finish() {
    if (!parts_->frame.empty()) QUORATE_TRY(parts_->flush());
    std::string table;
    put(table, skippable_frame);
    put(table, static_cast<std::uint32_t>(parts_->sizes.size() + table_footer));
    table += parts_->sizes;
    put(table, parts_->frames);
    table += '\0';
    put(table, seek_table);
    return parts_->to(table);
}

struct Unpacker::Parts {
    explicit Parts(Sink sink) : to(std::move(sink)) {}
    Parts(const Parts&) = delete;
    Parts& operator=(const Parts&) = delete;
    ~Parts() { ZSTD_freeDStream(stream); }

    Sink to;
    ZSTD_DStream* stream = ZSTD_createDStream();
    std::vector<char> out = std::vector<char>(ZSTD_DStreamOutSize());
    std::size_t wanted = 1;  // 0 between two frames
};

Unpacker::Unpacker(Sink to) : parts_(std::make_unique<Parts>(std::move(to))) {}
Unpacker::~Unpacker() = default;

Result<void> Unpacker::write(std::string_view bytes) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    bool full = false;  // the last call filled its buffer, so more may be waiting
    while (in.pos < in.size || full) {
        ZSTD_outBuffer out{parts_->out.data(), parts_->out.size(), 0};
        parts_->wanted = ZSTD_decompressStream(parts_->stream, &out, &in);
        if (ZSTD_isError(parts_->wanted) != 0)
            return refused(
                std::string("the compressed data is damaged: ") + ZSTD_getErrorName(parts_->wanted),
                "zstd");
        // At the end of a frame nothing is waiting. A further call would begin the next frame, and
        // want its header.
        full = out.pos == out.size && parts_->wanted != 0;
        if (out.pos == 0) continue;
        QUORATE_TRY(parts_->to({parts_->out.data(), out.pos}));
    }
    return {};
}

Result<void> Unpacker::finish() {
    if (parts_->wanted != 0) return refused("the compressed data is truncated", "zstd");
    return {};
}

}  // namespace quorate::store
