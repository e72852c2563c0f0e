#include "storage/shards/known_damage.hpp"

#include "actors/parts/part.hpp"
#include "registry/registry_actor.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <vector>

#include <fmt/format.h>

namespace troupe::storage {

void add_known_damage(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(std::string)>& done) {
  const auto entries = in.get<registry::registry_actor>();
  if (!entries || in.is_viewer)
    return done(text);
  const auto add = [text, done](const std::vector<registry::view_entry>& found) {
    constexpr auto text_bytes_enough = std::size_t{1'000};
    auto result = text;
    for (const auto& x : found)
      if (x.key.name.starts_with(damage_prefix))
        if (const auto damage = decode_damage(x.value);
            damage && result.size() < text_bytes_enough
            && result.find(damage->why) == std::string::npos)
          result += fmt::format(
            "; a replica of shard {} is damaged ({})", damage->shard.value(),
            damage->why);
    done(std::move(result));
  };
  in.self
    ->request(
      entries, in.deadline, registry::lookup{registry::entry_kind::shard_role, {}})
    .then(add, [text, done](const error&) { done(text); });
}

} // namespace troupe::storage
