#include "router/sql/plan/edits.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// Texts that follow a word come before the replacement of the next one.
std::size_t edit_position(range words) {
  return words.first * 2 + (words.empty() ? 0 : 1);
}

/// The name that a server gives to the column of an expression, as a literal or in backticks.
std::string column_alias(std::string_view text, const sql::syntax& syntax) {
  constexpr std::size_t bytes_max = 255;
  const auto has_pairs = syntax.charset != sql::syntax::pairs::none;
  auto size = std::min(text.size(), bytes_max);
  while (!has_pairs && size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80)
    --size;
  // The second byte of a pair may be that of a backtick.
  const auto quote = has_pairs ? '\'' : '`';
  auto result = std::string{quote};
  for (auto at = std::size_t{0}; at < size;) {
    const auto next
      = text.substr(at, first_character_bytes(text.substr(at), syntax.charset));
    if (at += next.size(); at > size)
      break;
    result += next;
    if (next[0] == quote || (next[0] == '\\' && has_pairs && syntax.has_escapes))
      result += next;
  }
  return result + quote;
}

} // namespace

void edits::add(edit x) {
  is_sorted_
    = is_sorted_
      && (all_.empty() || edit_position(all_.back().words) <= edit_position(x.words));
  all_.push_back(std::move(x));
}

void edits::replace(range words, std::string text) { add({words, std::move(text)}); }

void edits::append(std::size_t word, std::string text) {
  add({{word + 1, word + 1}, std::move(text)});
}

void edits::qualify(range words, std::string_view table) {
  auto text = quoted_name(table);
  if (words_.touches(words.end - 1) && words_.raw(words.end).starts_with('`'))
    text += ' ';
  add({words, std::move(text), true});
}

void edits::adapt(
  const plan_input& in, const planning::query& query, std::string_view database) {
  for (const auto& x : query.sources)
    if (x.is_table())
      qualify(x.table.words, x.table.name);
  for (const auto i : query.qualifiers)
    if (words_.name(i) == database)
      add({{i, i + 2}, {}, true});
  for (const auto& x : query.calls)
    if (
      words_.is(x.word, "last_insert_id") && words_.is(x.word + 2, ")")
      && in.context.insert_id)
      replace(
        {x.word, x.word + 3}, fmt::format("CAST({} AS UNSIGNED)", *in.context.insert_id));
  auto aliases = std::vector<edit>{};
  for (const auto& x : query.blocks)
    if (!x.is_in_expression)
      keep_names(x, aliases);
  for (auto& x : aliases)
    add(std::move(x));
}

void edits::keep_names(const planning::block& block, std::vector<edit>& aliases) {
  const auto is_changed = [this](range x) {
    const auto found = first_within(x);
    return found != all_.end() && found->words.first < x.end;
  };
  if (!is_changed(block.list))
    return;
  for (const auto item : words_.split(block.list)) {
    auto bare = words_.without_brackets(item);
    while (words_.is(bare.first, "+"))
      bare = words_.without_brackets({bare.first + 1, bare.end});
    if (
      is_changed(item) && !words_.is_column(bare) && !words_.is(item.end - 1, "*")
      && words_.alias_of(item) == no_index)
      aliases.push_back(
        {{item.end, item.end}, " AS " + column_alias(words_.raw(item), words_.syntax())});
  }
}

std::vector<edits::edit>::const_iterator edits::first_within(range words) {
  const auto position = [](const edit& x) { return edit_position(x.words); };
  if (!std::exchange(is_sorted_, true))
    std::ranges::stable_sort(all_, {}, position);
  return std::ranges::lower_bound(all_, words.first * 2 + 1, {}, position);
}

void edits::write(std::string& result, range words, std::string_view schema) {
  if (words.empty())
    return;
  const auto all = words_.text();
  auto done = std::size_t{words_[words.first].begin};
  for (auto x = first_within(words); x != all_.end() && x->words.end <= words.end; ++x) {
    const std::size_t end = words_[x->words.end - 1].end;
    const std::size_t begin = x->words.empty() ? end : words_[x->words.first].begin;
    if (begin < done)
      continue;
    result.append(all.substr(done, begin - done));
    if (x->has_schema)
      result.append(quoted_name(schema)).append(1, '.');
    result.append(x->text);
    done = end;
  }
  result.append(all.substr(done, words_[words.end - 1].end - done));
}

void edits::write_before(std::string& result) const {
  result.append(words_.text().substr(0, words_[0].begin));
}

void edits::write_behind(std::string& result) const {
  const auto rest = words_.text().substr(words_[words_.size() - 1].end);
  if (rest.find_first_not_of(" \t\r\n") == rest.npos)
    return;
  result.append(rest);
  if (rest.find('#') != rest.npos || has_substring(rest, "--"))
    result += '\n'; // The caller may append to it.
}

std::string edits::text(std::string_view schema) {
  auto result = std::string{};
  result.reserve(words_.text().size() + all_.size() * (schema.size() + 6));
  write_before(result);
  write(result, {0, words_.size()}, schema);
  write_behind(result);
  return result;
}

} // namespace troupe::sql::planning
