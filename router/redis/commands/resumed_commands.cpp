#include "router/redis/commands/resumed_commands.hpp"

#include "router/redis/commands/blocking.hpp"
#include "router/redis/values/notes.hpp"
#include "router/redis/values/row_types.hpp"
#include "router/redis/values/stored_stream.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

namespace troupe::router::redis {

namespace {

/// Returns the command with only one of the keys at `places` among its arguments.
data_command with_key_at(
  const data_command& x, const std::vector<std::size_t>& places, std::size_t chosen) {
  auto result = data_command{x.spec, x.flags, x.number, {}, x.origin};
  const auto before = x.from(0).first(places.front());
  auto behind = x.from(places.back() + 1);
  result.arguments.assign(before.begin(), before.end());
  if (x.spec->group == "stream")
    behind = behind.subspan(chosen - places.front(), 1);
  else if (!before.empty())
    result.arguments.back() = "1"; // The number of keys.
  result.arguments.push_back(x.arguments[chosen]);
  result.arguments.insert(result.arguments.end(), behind.begin(), behind.end());
  return result;
}

/// Returns the error that ends the wait of a group's consumer, "" if the key has something for the
/// line, or none.
std::optional<std::string>
news_for_line(std::string_view line, std::string_view key, live_rows& rows) {
  if (!line.starts_with(line_of_group)) {
    const auto wanted = line == line_of_readers ? value_type::stream
                        : line == "list"        ? value_type::list
                                                : value_type::sorted_set;
    const auto found = rows.peek(key);
    const auto fits = found && value_type_of(found->type) == wanted;
    return fits ? std::optional<std::string>{""} : std::nullopt;
  }
  if (const auto found = rows.peek(key);
      !found || value_type_of(found->type) != value_type::stream)
    return "UNBLOCKED the stream key no longer exists";
  const auto stream = stored_stream{rows, key};
  const auto group = stream.groups().find(line.substr(line_of_group.size()));
  if (!group)
    return "NOGROUP the consumer group this client was blocked on no longer exists";
  const auto has_new = stream.count_up_to(group->last_id) < stream.size();
  return has_new ? std::optional<std::string>{""} : std::nullopt;
}

/// One attempt of a command that has waited.
class resumed_attempt {
public:
  resumed_attempt(
    const data_command& x, live_rows& rows, const string_evaluator_config& most)
      : x_{x}, rows_{rows}, most_{most}, line_{line_of(x)}, places_{awaited_places(x)} {}

  std::string run(bool may_write) {
    for (const auto place : places_) {
      const auto key = x_.arguments[place];
      const auto news = must_yield(key) ? std::nullopt : news_for_line(line_, key, rows_);
      if (news && is_write(x_.spec->id) && !may_write)
        return std::string{probe_says_try};
      auto reply = !news ? "" : news->empty() ? execute(place) : error_reply(*news);
      if (reply.empty() || !news_for_line(line_, key, rows_))
        add_note(note_kind::exhausted, key);
      if (!reply.empty()) {
        add_note(note_kind::served, key);
        return reply;
      }
    }
    return nothing_yet(x_, rows_, null_array_reply(x_.protocol()));
  }

  [[nodiscard]] const std::string& notes() const { return notes_; }

private:
  [[nodiscard]] bool must_yield(std::string_view key) const {
    return is_write(x_.spec->id) && most_.listener != nullptr
           && most_.listener->must_yield(x_.number, key);
  }

  /// Returns "" if the command finds nothing.
  std::string execute(std::size_t place) {
    auto command = with_key_at(x_, places_, place);
    command.drop(data_flag::has_waited);
    auto result = std::string{};
    if (is_write(x_.spec->id))
      result = x_.spec->evaluate(command, rows_, most_);
    else
      x_.spec->answer(command, rows_, most_, result);
    if (read_nothing_yet(result))
      result.clear();
    return result;
  }

  void add_note(note_kind kind, std::string_view key) {
    put_note(notes_, {kind, rows_.database().id, key, std::to_string(x_.number)});
  }

  const data_command& x_;
  live_rows& rows_;
  const string_evaluator_config& most_;
  std::string line_;
  std::vector<std::size_t> places_;
  std::string notes_;
};

} // namespace

data_command narrowed_to(const data_command& x, std::string_view key) {
  const auto places = awaited_places(x);
  const auto found
    = std::ranges::find(places, key, [&](std::size_t i) { return x.arguments[i]; });
  return found == places.end() ? x : with_key_at(x, places, *found);
}

std::string resume_write(
  const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  auto attempt = resumed_attempt{x, rows, most};
  auto result = attempt.run(true);
  for (const auto& each : read_notes(attempt.notes()))
    rows.add_note(each);
  return result;
}

std::string
resume_read(const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  auto attempt = resumed_attempt{x, rows, most};
  auto result = attempt.run(false);
  // A read has no record that could carry its notes.
  if (most.listener != nullptr && !rows.lacks_rows())
    most.listener->evaluated(rows.in(), attempt.notes());
  return result;
}

} // namespace troupe::router::redis
