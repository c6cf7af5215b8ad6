#include "adapters/object_store/inflater.hpp"

#include <zlib.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::store {
namespace {

constexpr const char* place = "zlib";
constexpr std::size_t piece = 1 << 20;
constexpr char first_of_gzip = '\x1f';

}  // namespace

struct Inflater::Parts {
    Parts(Wrapping wrapping, Sink sink)
        : to(std::move(sink)), may_go_on(wrapping == Wrapping::gzip_or_zlib) {
        constexpr int detect = 32;  // gzip or zlib, by the first bytes (zlib.h, inflateInit2)
        ready = ::inflateInit2(
                    &stream, wrapping == Wrapping::none ? -MAX_WBITS : MAX_WBITS + detect) == Z_OK;
    }
    Parts(const Parts&) = delete;
    Parts& operator=(const Parts&) = delete;
    ~Parts() { ::inflateEnd(&stream); }

    Result<void> inflate() {
        int result = Z_OK;
        do {
            stream.next_out = out.data();
            stream.avail_out = static_cast<uInt>(out.size());
            result = ::inflate(&stream, Z_NO_FLUSH);
            if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
                return refused("the compressed data is damaged", place);
            const std::size_t size = out.size() - stream.avail_out;
            if (size == 0) continue;
            QUORATE_TRY(to({reinterpret_cast<const char*>(out.data()), size}));
        } while (result == Z_OK && (stream.avail_in > 0 || stream.avail_out == 0));
        ended = result == Z_STREAM_END;
        return {};
    }

    Sink to;
    bool may_go_on;  // files of gzip can be put one behind the other
    z_stream stream{};
    std::vector<Bytef> out = std::vector<Bytef>(piece);
    bool ready = false;
    bool ended = false;
    std::size_t unused = 0;
};

Inflater::Inflater(Wrapping wrapping, Sink to)
    : parts_(std::make_unique<Parts>(wrapping, std::move(to))) {}
Inflater::~Inflater() = default;

Result<void> Inflater::write(std::string_view bytes) {
    if (!parts_->ready) return refused("not enough memory to decompress", place);
    for (parts_->unused = bytes.size(); !bytes.empty(); parts_->unused = bytes.size()) {
        if (parts_->ended) {
            if (!parts_->may_go_on || bytes.front() != first_of_gzip) return {};
            ::inflateReset(&parts_->stream);
            parts_->ended = false;
        }
        const std::string_view next = bytes.substr(0, piece);
        // zlib does not change its input; its field is not const.
        parts_->stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(next.data()));
        parts_->stream.avail_in = static_cast<uInt>(next.size());
        QUORATE_TRY(parts_->inflate());
        bytes.remove_prefix(next.size() - parts_->stream.avail_in);
    }
    return {};
}

std::size_t Inflater::unused() const { return parts_->unused; }

Result<void> Inflater::finish() {
    if (!parts_->ended) return refused("the compressed data is truncated", place);
    return {};
}

}  // namespace quorate::store
