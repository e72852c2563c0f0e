#include "actors/base/sip_hash.hpp"

#include <string>

#include <doctest/doctest.h>

TEST_CASE("sip_hash: gives the values of the paper's reference program") {
  const auto key = troupe::sip_key{0x0706050403020100, 0x0f0e0d0c0b0a0908};
  auto text = std::string{};
  CHECK(troupe::sip_hash(key, text) == 0x726fdb47dd0e0e31);
  for (auto i = char{0}; i < 15; ++i)
    text += i;
  CHECK(troupe::sip_hash(key, text.substr(0, 1)) == 0x74f839c593dc67fd);
  CHECK(troupe::sip_hash(key, text.substr(0, 8)) == 0x93f5f5799a932462);
  CHECK(troupe::sip_hash(key, text) == 0xa129ca6149be45e5); // Appendix A.
}

// CPython hashes bytes with SipHash-1-3: PYTHONHASHSEED=0 python3 -c 'print(hash(b"troupe"))'
TEST_CASE("sip_hash: with fewer rounds, it gives the values of CPython") {
  CHECK(troupe::sip_hash_1_3({0, 0}, "troupe") == 0x698f1a2ede8e9c4f);
  CHECK(troupe::sip_hash_1_3({0, 0}, "key:000000012345678") == 0x8cee97f872738f33);
}
