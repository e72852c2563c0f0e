#include "router/redis/values/notes.hpp"

#include <cstddef>
#include <cstring>

namespace troupe::router {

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
  notes.resize(begin + sizeof(head));
  std::memcpy(notes.data() + begin, &head, sizeof(head));
  notes.append(x.name).append(x.text);
}

std::vector<note> read_notes(std::string_view notes) {
  auto result = std::vector<note>{};
  while (!notes.empty()) {
    auto head = note_head{};
    std::memcpy(&head, notes.data(), sizeof(head));
    notes.remove_prefix(sizeof(head));
    result.push_back(
      {head.kind, head.database, notes.substr(0, head.name_bytes),
       notes.substr(head.name_bytes, head.text_bytes), head.of});
    notes.remove_prefix(head.name_bytes + head.text_bytes);
  }
  return result;
}

} // namespace troupe::router
