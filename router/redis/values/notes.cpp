#include "router/redis/values/notes.hpp"

#include <cstddef>
#include <cstring>

namespace troupe::router::redis {

namespace {

/// Notes stay in their process, so this is copied as it lies in memory.
struct note_head {
  std::size_t name_bytes = 0;
  std::size_t text_bytes = 0;
  std::uint32_t database = 0;
  event_class of{};
  note_kind kind{};
};

} // namespace

void put_note(std::string& notes, const note& x) {
  const auto head = note_head{x.name.size(), x.text.size(), x.database, x.of, x.kind};
  const auto begin = notes.size();
  notes.reserve(begin + sizeof(head) + x.name.size() + x.text.size());
  notes.resize(begin + sizeof(head));
  std::memcpy(notes.data() + begin, &head, sizeof(head));
  notes.append(x.name).append(x.text);
}

note next_note(std::string_view& notes) {
  auto head = note_head{};
  std::memcpy(&head, notes.data(), sizeof(head));
  const auto name = notes.substr(sizeof(head), head.name_bytes);
  const auto text = notes.substr(sizeof(head) + head.name_bytes, head.text_bytes);
  notes.remove_prefix(sizeof(head) + name.size() + text.size());
  return {head.kind, head.database, name, text, head.of};
}

std::vector<note> read_notes(std::string_view notes) {
  auto result = std::vector<note>{};
  while (!notes.empty())
    result.push_back(next_note(notes));
  return result;
}

} // namespace troupe::router::redis
