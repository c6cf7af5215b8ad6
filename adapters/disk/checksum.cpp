#include "adapters/disk/checksum.hpp"

#include <array>
#include <cstddef>

#include "adapters/disk/bytes.hpp"

#ifdef __x86_64__
#include <nmmintrin.h>
#include <wmmintrin.h>
#endif

namespace quorate::disk {
namespace {

constexpr std::uint32_t castagnoli_reversed = 0x82F63B78;

// A checksum is a polynomial over GF(2), whose highest bit is the coefficient of x^0. This
// multiplies two of them, modulo the polynomial of CRC-32C.
constexpr std::uint32_t product(std::uint32_t a, std::uint32_t b) {
    std::uint32_t sum = 0;
    for (; a != 0; a <<= 1) {
        if ((a >> 31) != 0) sum ^= b;
        b = (b >> 1) ^ ((b & 1) != 0 ? castagnoli_reversed : 0);
    }
    return sum;
}

// powers[k]: x to the power of 8 * 2^k, which is the effect of 2^k bytes that follow.
constexpr std::array<std::uint32_t, 64> make_powers() {
    std::array<std::uint32_t, 64> powers{};
    powers[0] = std::uint32_t{1} << (31 - 8);
    for (std::size_t k = 1; k < powers.size(); ++k)
        powers[k] = product(powers[k - 1], powers[k - 1]);
    return powers;
}

constexpr std::array<std::uint32_t, 64> powers = make_powers();

#ifdef __x86_64__
bool has_crc_instructions() {
    return __builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul");
}

// As product(): the CRC instruction reduces the half with x^32 and above.
[[gnu::target("sse4.2,pclmul")]] std::uint32_t fast_product(std::uint32_t a, std::uint32_t b) {
    const __m128i full = _mm_clmulepi64_si128(_mm_cvtsi64_si128(a), _mm_cvtsi64_si128(b), 0);
    const std::uint64_t bits = static_cast<std::uint64_t>(_mm_cvtsi128_si64(full)) << 1;
    return _mm_crc32_u32(0, static_cast<std::uint32_t>(bits)) ^
           static_cast<std::uint32_t>(bits >> 32);
}
#endif

}  // namespace

std::uint32_t crc32c_of_both(std::uint32_t first, std::uint32_t second, std::uint64_t size) {
    auto* multiply = product;
#ifdef __x86_64__
    if (has_crc_instructions()) multiply = fast_product;
#endif
    for (std::size_t k = 0; size != 0; ++k, size >>= 1)
        if ((size & 1) != 0) first = multiply(powers[k], first);
    return first ^ second;
}

std::uint64_t fnv1a64(std::string_view bytes) {
    std::uint64_t hash = 0xCBF29CE484222325;
    for (const char c : bytes)
        hash = (hash ^ byte_of(c)) * 0x100000001B3;
    return hash;
}

}  // namespace quorate::disk
