/// The keys and tokens of tests/data/issuers.
#pragma once

#include "cluster/keys/published_keys.hpp"
#include "cluster/keys/token.hpp"
#include "tests/support/source_path.hpp"

#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace troupe::test {

inline std::string issuer_sample(const std::string& name) {
  auto text = std::ostringstream{};
  text << std::ifstream{source_path("tests/data/issuers/" + name)}.rdbuf();
  return text.str();
}

/// By algorithm. They are those of ann, for shop, until the time 2000.
inline std::map<std::string, std::string> sample_tokens() {
  auto result = std::map<std::string, std::string>{};
  auto lines = std::istringstream{issuer_sample("tokens.txt")};
  for (auto algorithm = std::string{}; lines >> algorithm;)
    lines >> result[algorithm];
  return result;
}

/// Without keys.
inline cluster::token_issuer sample_issuer() {
  return {"login", "https://login.example.com", "shop"};
}

} // namespace troupe::test
