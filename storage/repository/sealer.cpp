#include "storage/repository/sealer.hpp"

#include "storage/repository/cipher.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

sealer::sealer() { use(secret{std::string(storage::backup_key_bytes, '\0')}); }

bool sealer::use(const secret& authority) {
  auto key
    = storage::backup_key{secret{storage::keyed_hash({authority}, "front certificates")}};
  auto id = key.id();
  if (!keys_.empty() && id == key_id())
    return false;
  keys_.push_back({std::move(id), std::move(key)});
  return true;
}

sealed_text sealer::seal(std::string_view place, const secret& x) const {
  return {key_id(), storage::encrypt_text(keys_.back().key, place, x.reveal())};
}

std::optional<secret> sealer::open(std::string_view place, const sealed_text& x) const {
  const auto found = std::ranges::find(keys_, x.key_id, &known_key::id);
  if (found == keys_.end())
    return std::nullopt;
  auto text = storage::decrypt_text(found->key, place, x.content);
  return text ? std::optional{secret{std::move(*text)}} : std::nullopt;
}

bool sealer::refresh(std::string_view place, sealed_text& x) const {
  const auto text = x.key_id == key_id() ? std::nullopt : open(place, x);
  if (text)
    x = seal(place, *text);
  return text.has_value();
}

} // namespace troupe::storage
