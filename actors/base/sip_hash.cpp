#include "actors/base/sip_hash.hpp"

#include "actors/base/bytes.hpp"

#include <bit>
#include <cstddef>
#include <cstring>

namespace troupe {

namespace {

// The names are those of the paper.
template <int C, int D>
class sip_state {
public:
  explicit sip_state(const sip_key& k)
      : v0_{k[0] ^ 0x736f6d6570736575}, v1_{k[1] ^ 0x646f72616e646f6d},
        v2_{k[0] ^ 0x6c7967656e657261}, v3_{k[1] ^ 0x7465646279746573} {}

  void take(std::uint64_t word) {
    v3_ ^= word;
    rounds(C);
    v0_ ^= word;
  }

  std::uint64_t finish() {
    v2_ ^= 0xff;
    rounds(D);
    return v0_ ^ v1_ ^ v2_ ^ v3_;
  }

private:
  void rounds(int count) {
    for (; count > 0; --count) {
      v0_ += v1_;
      v2_ += v3_;
      v1_ = std::rotl(v1_, 13) ^ v0_;
      v3_ = std::rotl(v3_, 16) ^ v2_;
      v0_ = std::rotl(v0_, 32);
      v2_ += v1_;
      v0_ += v3_;
      v1_ = std::rotl(v1_, 17) ^ v2_;
      v3_ = std::rotl(v3_, 21) ^ v0_;
      v2_ = std::rotl(v2_, 32);
    }
  }

  std::uint64_t v0_;
  std::uint64_t v1_;
  std::uint64_t v2_;
  std::uint64_t v3_;
};

template <int C, int D>
std::uint64_t sip_hash_with(const sip_key& key, std::string_view text) {
  constexpr auto word_bytes = std::size_t{8};
  auto state = sip_state<C, D>{key};
  auto rest = as_bytes(text);
  for (; rest.size() >= word_bytes; rest = rest.subspan(word_bytes)) {
    static_assert(std::endian::native == std::endian::little);
    auto word = std::uint64_t{0};
    std::memcpy(&word, rest.data(), word_bytes);
    state.take(word);
  }
  auto last = std::uint64_t{text.size()} << 56U;
  for (auto i = std::size_t{0}; i < rest.size(); ++i)
    last |= std::to_integer<std::uint64_t>(rest[i]) << 8 * i;
  state.take(last);
  return state.finish();
}

} // namespace

std::uint64_t sip_hash(const sip_key& key, std::string_view text) {
  return sip_hash_with<2, 4>(key, text);
}

std::uint64_t sip_hash_1_3(const sip_key& key, std::string_view text) {
  return sip_hash_with<1, 3>(key, text);
}

} // namespace troupe
