#include "router/redis/lua/script_text.hpp"

#include "actors/base/encoding.hpp"
#include "router/redis/protocol/inline_request.hpp"

#include <algorithm>
#include <array>
#include <new>
#include <vector>

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

namespace troupe::router::redis {

namespace {

std::string read_script_flags(std::string_view list, script_header& out) {
  for (auto begin = std::size_t{0}; !list.empty() && begin <= list.size();) {
    const auto end = std::min(list.find(',', begin), list.size());
    const auto flag = list.substr(begin, end - begin);
    if (flag == "no-writes")
      out.is_read_only = true;
    else if (flag == "allow-oom")
      out.allows_oom = true;
    else if (
      flag != "allow-stale" && flag != "no-cluster" && flag != "allow-cross-slot-keys")
      return fmt::format("ERR Unexpected flag in script shebang: {}", flag);
    begin = end + 1;
  }
  return {};
}

std::string read_shebang(std::string line, script_header& out) {
  constexpr auto flags_option = std::string_view{"flags="};
  auto words = std::vector<std::string_view>{};
  if (!split_inline(line, words) || words.empty())
    return "ERR Invalid engine in script shebang";
  if (words[0] != "#!lua")
    return fmt::format("ERR Unexpected engine in script shebang: {}", words[0]);
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!words[i].starts_with(flags_option))
      return fmt::format("ERR Unknown lua shebang option: {}", words[i]);
    if (auto wrong = read_script_flags(words[i].substr(flags_option.size()), out);
        !wrong.empty())
      return wrong;
  }
  return {};
}

} // namespace

std::string script_digest(std::string_view text) {
  auto digest = std::array<unsigned char, SHA_DIGEST_LENGTH>{};
  // `SHA1` looks the algorithm up by its name in each call, under a lock.
  static const auto* const sha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  if (EVP_Digest(text.data(), text.size(), digest.data(), nullptr, sha1, nullptr) != 1)
    throw std::bad_alloc{};
  return to_hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

script_header read_script_header(std::string_view text) {
  if (text.size() > script_bytes_max)
    return {fmt::format(
      "ERR the script has {} bytes, and at most {} are allowed", text.size(),
      script_bytes_max)};
  if (!text.starts_with("#!"))
    return {.body = text};
  const auto end = text.find('\n');
  if (end == std::string_view::npos)
    return {"ERR Invalid script shebang"};
  auto result = script_header{.body = text.substr(end), .has_shebang = true};
  result.failure = read_shebang(std::string{text.substr(0, end)}, result);
  return result;
}

} // namespace troupe::router::redis
