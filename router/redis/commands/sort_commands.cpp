/// SORT and SORT_RO.
///
/// Source: Redis 7.0, sort.c.
#include "router/redis/commands/sort_commands.hpp"

#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "router/redis/values/stored_list.hpp"
#include "router/redis/values/stored_set.hpp"
#include "router/redis/values/stored_sorted_set.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <deque>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto sort_id = command_id{537};
constexpr auto sort_read_only_id = command_id{270};

// A SORT may spend this much: the bytes that it reads, and a price for each element and each key
// of a pattern. That takes less than a second.
constexpr auto sort_budget = std::uint64_t{96} << 20;
constexpr auto sort_element_price = std::uint64_t{64};
constexpr auto sort_lookup_price = std::uint64_t{256};

struct sort_options {
  bool is_descending = false;
  bool is_alpha = false;
  bool keeps_order = false; ///< BY has named a constant.
  std::int64_t offset = 0;
  std::int64_t count = -1;
  std::optional<std::string_view> by{};
  std::vector<std::string_view> gets{};
  std::optional<std::size_t> store_at{}; ///< The index of that key among the arguments.
  std::string_view pattern_option{};     ///< See `sort_pattern_option`.
};

bool is_sort_pattern(std::string_view x) { return x.find('*') != std::string_view::npos; }

/// key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA] [STORE key]
template <bool MayStore>
std::string read_sort(request_arguments words, sort_options& out) {
  for (auto i = std::size_t{1}; i < words.size(); ++i) {
    const auto is = [&](std::string_view name, std::size_t value_count) {
      return i + value_count < words.size() && equals_ignoring_case(words[i], name);
    };
    const auto take_pattern = [&](std::string_view option) {
      if (is_sort_pattern(words[++i]) && out.pattern_option.empty())
        out.pattern_option = option;
      return words[i];
    };
    if (is("asc", 0) || is("desc", 0)) {
      out.is_descending = is("desc", 0);
    } else if (is("alpha", 0)) {
      out.is_alpha = true;
    } else if (is("limit", 2)) {
      const auto offset = parse_integer(words[++i]);
      const auto count = parse_integer(words[++i]);
      if (!offset || !count)
        return not_an_integer;
      out.offset = *offset;
      out.count = *count;
    } else if (MayStore && is("store", 1)) {
      out.store_at = ++i;
    } else if (is("by", 1)) {
      out.by = take_pattern("BY");
      out.keeps_order = out.keeps_order || !is_sort_pattern(*out.by);
    } else if (is("get", 1)) {
      out.gets.push_back(take_pattern("GET"));
    } else {
      return options_are_wrong;
    }
  }
  return {};
}

std::vector<std::size_t> keys_of_sort(request_arguments arguments) {
  auto options = sort_options{};
  if (read_sort<true>(arguments, options).empty() && options.store_at)
    return {0, *options.store_at};
  return {0};
}

/// As `strtod` reads it, so an empty text is 0.
std::optional<double> parse_sort_weight(std::string_view text) {
  const auto copy = std::string{text};
  char* end = nullptr;
  errno = 0;
  const auto result = std::strtod(copy.c_str(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(result))
    return std::nullopt;
  return result;
}

/// One SORT. Functions that return a text return Redis's error, or "" if there is none.
class sort_run {
public:
  sort_run(sort_options options, live_rows& rows)
      : options_{std::move(options)}, rows_{rows} {}

  std::string read(std::string_view key) {
    const auto found = rows_.find(key);
    const auto type = found ? value_type_of(found->type) : value_type::list;
    if (
      type != value_type::list && type != value_type::set
      && type != value_type::sorted_set)
      return wrong_type;
    if (type == value_type::set)
      read_set(stored_set{rows_, key});
    else if (type == value_type::sorted_set)
      read_sorted_set(stored_sorted_set{rows_, key});
    else if (found)
      read_list(stored_list{rows_, key});
    return failure();
  }

  std::string sort() {
    if (!options_.keeps_order) {
      if (auto wrong = weigh(); !wrong.empty() || rows_.lacks_rows())
        return wrong;
      rows_.add_work(2 * spent_);
      std::ranges::stable_sort(items_, [this](const item& a, const item& b) {
        return options_.is_descending ? is_less(b, a) : is_less(a, b);
      });
    }
    if (!is_cut_) {
      const auto range = limited(items_.size());
      items_.resize(range.to);
      items_.erase(
        items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(range.from));
    }
    return {};
  }

  /// The values are valid until the rows change.
  std::string collect(std::vector<std::optional<std::string_view>>& out) {
    for (const auto& x : items_) {
      if (options_.gets.empty())
        out.emplace_back(x.element);
      for (const auto pattern : options_.gets) {
        out.push_back(look_up(pattern, x.element));
        if (is_spent())
          return failure();
      }
    }
    return {};
  }

private:
  struct item {
    std::string_view element{};
    std::optional<std::string_view> text{}; // The weight, with ALPHA.
    double number = 0;
  };

  [[nodiscard]] bool is_spent() const { return spent_ > sort_budget; }

  [[nodiscard]] std::string failure() const {
    return is_spent() ? "ERR too much to sort in one command; use a sorted set" : "";
  }

  [[nodiscard]] rank_range limited(std::uint64_t size) const {
    const auto from = std::min(
      static_cast<std::uint64_t>(std::max<std::int64_t>(options_.offset, 0)), size);
    const auto count
      = static_cast<std::uint64_t>(options_.count); // Huge if it is negative.
    return {from, from + std::min(count, size - from)};
  }

  /// If the order stays, only the elements within the limit are read.
  rank_range ranks_to_read(std::uint64_t size) {
    is_cut_ = options_.keeps_order;
    const auto range = is_cut_ ? limited(size) : rank_range{0, size};
    spent_ += range.size() * sort_element_price;
    if (is_spent())
      return {};
    return direction() == tree_direction::backward
             ? rank_range{size - range.to, size - range.from}
             : range;
  }

  [[nodiscard]] tree_direction direction() const {
    return options_.keeps_order && options_.is_descending ? tree_direction::backward
                                                          : tree_direction::forward;
  }

  bool take(std::string_view element) {
    spent_ += element.size();
    items_.push_back({texts_.emplace_back(element)});
    return !is_spent();
  }

  void read_list(const stored_list& list) {
    const auto range = ranks_to_read(list.size());
    list.visit(range.from, range.to, direction(), [this](const tree_entry& x) {
      return take(x.value());
    });
  }

  void read_sorted_set(const stored_sorted_set& members) {
    members.visit(
      ranks_to_read(members.size()), direction(),
      [this](std::string_view x, double) { return take(x); });
  }

  void read_set(const stored_set& members) {
    if (options_.keeps_order && options_.store_at) { // Redis stores no arbitrary order.
      options_.keeps_order = false;
      options_.is_alpha = true;
      options_.by.reset();
    }
    spent_ += members.size() * sort_element_price;
    if (is_spent())
      return;
    auto all = members.members();
    order_integers(all);
    for (const auto& x : all)
      if (!take(x.name))
        return;
  }

  /// `*` in the pattern stands for the element. "key*->field" names a field of a hash.
  std::optional<std::string_view>
  look_up(std::string_view pattern, std::string_view element) {
    const auto star = pattern.find('*');
    spent_ += pattern.size() + element.size()
              + (star == std::string_view::npos ? sort_element_price : sort_lookup_price);
    if (pattern == "#")
      return element;
    if (star == std::string_view::npos)
      return std::nullopt;
    auto rest = pattern.substr(star + 1);
    auto field = std::string_view{};
    if (const auto arrow = rest.find("->");
        arrow != std::string_view::npos && arrow + 2 < rest.size()) {
      field = rest.substr(arrow + 2);
      rest = rest.substr(0, arrow);
    }
    const auto& key = texts_.emplace_back(
      fmt::format("{}{}{}", pattern.substr(0, star), element, rest));
    auto result = std::optional<std::string_view>{};
    if (!field.empty()) {
      if (const auto hash = stored_hash{rows_, key}; !hash.is_other())
        result = hash.find(field);
    } else if (const auto found = rows_.find(key); found && is_string(*found)) {
      result = found->bytes;
    }
    spent_ += result ? result->size() : 0;
    return result;
  }

  std::string weigh() {
    auto is_wrong = false;
    for (auto& x : items_) {
      x.text = options_.by ? look_up(*options_.by, x.element) : x.element;
      if (is_spent())
        return failure();
      if (options_.is_alpha || !x.text)
        continue;
      const auto number = parse_sort_weight(*x.text);
      is_wrong = is_wrong || !number;
      x.number = number.value_or(0);
    }
    return is_wrong ? "ERR One or more scores can't be converted into double" : "";
  }

  [[nodiscard]] bool is_less(const item& a, const item& b) const {
    if (options_.is_alpha)
      return a.text < b.text;
    return a.number != b.number ? a.number < b.number : a.element < b.element;
  }

  sort_options options_;
  live_rows& rows_;
  std::deque<std::string> texts_; // Elements, and the keys of patterns.
  std::vector<item> items_;
  bool is_cut_ = false; // `items_` has only those within the limit.
  std::uint64_t spent_ = 0;
};

using sort_values = std::vector<std::optional<std::string_view>>;

void store_sort_values(
  std::string_view key, const sort_values& values, live_rows& rows, const bounds& most,
  std::string& out) {
  auto bytes = std::uint64_t{0};
  for (const auto& x : values)
    bytes += x.value_or("").size() + 2;
  if (bytes > most.reply_max.bytes)
    return put_error(
      out, "ERR the result exceeds " + to_text(most.reply_max)
             + " (resp.request_max); nothing was changed");
  auto copies = std::vector<std::string>{}; // A value may be part of the replaced key.
  copies.reserve(values.size());
  for (const auto& x : values)
    copies.emplace_back(x.value_or(""));
  const auto existed = rows.find(key).has_value();
  if (!values.empty()) {
    rows.put(
      key, {small_list_row, 0, 0, {}}); // After a removal, the key would count as new.
    stored_list{rows, key}.push(
      list_end::right, std::vector<std::string_view>{copies.begin(), copies.end()});
    rows.notify(event_class::list, "sortstore", key);
  } else if (existed) {
    rows.remove(key);
    rows.notify(event_class::generic, "del", key);
  }
  put_integer(out, static_cast<std::int64_t>(values.size()));
}

void put_sort_values(
  const sort_values& values, resp_version in, const bounds& most, std::string& out) {
  auto writer = element_writer{out, most};
  put_array(out, values.size());
  for (const auto& x : values) {
    if (!x)
      put_null(out, in);
    else if (!writer.put(*x))
      break;
  }
  writer.finish("use LIMIT");
}

template <bool MayStore>
void sort_answer(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto options = sort_options{};
  if (const auto failure = read_sort<MayStore>(x.from(0), options); !failure.empty())
    return put_error(out, failure);
  if (!options.pattern_option.empty() && rows.database().is_spread())
    return put_error(
      out, fmt::format(
             "ERR {} option of SORT denied in Cluster mode.", options.pattern_option));
  const auto store_at = options.store_at;
  auto run = sort_run{std::move(options), rows};
  auto values = sort_values{};
  auto failure = run.read(x.arguments[0]);
  if (failure.empty() && !rows.lacks_rows())
    failure = run.sort();
  if (failure.empty() && !rows.lacks_rows())
    failure = run.collect(values);
  if (!failure.empty())
    put_error(out, failure);
  else if (store_at && !rows.lacks_rows())
    store_sort_values(x.arguments[*store_at], values, rows, most, out);
  else
    put_sort_values(values, x.protocol(), most, out);
  rows.end_command(); // The keys that patterns have made end with `run`.
}

std::string sort_evaluate(const data_command& x, live_rows& rows, const bounds& most) {
  auto result = std::string{};
  sort_answer<true>(x, rows, most, result);
  return result;
}

constexpr auto sort_command_rows = std::to_array<command_spec>({
  with_keys(
    keys_of_sort,
    data_spec(
      "sort", static_cast<std::uint16_t>(sort_id), -2, "write denyoom movablekeys",
      one_key, "generic", "1.0.0",
      "Get or store a collection's elements in numeric or alphabetical order",
      sort_evaluate, only_check<sort_options, read_sort<true>>)),
  data_spec(
    "sort_ro", static_cast<std::uint16_t>(sort_read_only_id), -2, "readonly movablekeys",
    one_key, "generic", "7.0.0", "Like SORT, without STORE", sort_answer<false>,
    only_check<sort_options, read_sort<false>>),
});

} // namespace

std::span<const command_spec> sort_commands() { return sort_command_rows; }

std::string_view sort_pattern_option(const data_command& x) {
  if (x.spec->id != sort_id && x.spec->id != sort_read_only_id)
    return {};
  auto options = sort_options{};
  return read_sort<true>(x.from(0), options).empty() ? options.pattern_option : "";
}

} // namespace troupe::router::redis
