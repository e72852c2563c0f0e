#include "monitor/journal/journal_actor.hpp"

#include "actors/base/text.hpp"
#include "monitor/journal/journal_wire.hpp"
#include "router/data/ask_data.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/send.hpp>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

// Events that come together are stored together. After the first ones, more may follow:
// when many nodes die, it takes seconds until all are found.
constexpr auto gather_for = duration{50ms};
constexpr auto pause = duration{2s};
constexpr auto retry_after = duration{1s};

// Long enough for an election.
constexpr auto rows_deadline = duration{5s};

// A page has up to 100 events, of about 200 bytes each.
constexpr auto pages_at_a_time = std::uint64_t{16};

std::string key_of_page(std::uint64_t number) {
  return journal_rows + std::to_string(number % journal_page::pages_max);
}

std::uint64_t number_in(const std::optional<storage::row>& x) {
  return x ? parse_number<std::uint64_t>(x->bytes).value_or(0) : 0;
}

} // namespace

// -- writing

void journal_state::on(journal_event x) {
  if (x.id.empty())
    x.id = environment_.ids + std::to_string(++own_events_);
  if (x.time == wall_point{})
    x.time = environment_.context->clock->wall_time();
  const auto is_urgent = x.kind == event_kind::leaving; // This node ends soon.
  queue_.add(std::move(x));
  plan(is_urgent ? now() : std::max(now() + gather_for, stored_at_ + pause));
}

void journal_state::plan(time_point when) {
  timer_.plan(self_, *environment_.context->clock, when);
}

void journal_state::tick(std::uint64_t number) {
  if (timer_.rings(number) && !storing_ && !queue_.empty())
    store();
}

void journal_state::store() {
  storing_ = true;
  read_newest(
    2, [this](expected<std::vector<journal_page>> pages, std::uint64_t version) {
      if (!pages)
        return ended(pages.error());
      const auto previous = pages->size() > 1 ? pages->front() : journal_page{};
      const auto current = pages->empty() ? journal_page{} : std::move(pages->back());
      const auto changed = with_events(previous, current, queue_.batch());
      if (changed.empty())
        ended({}); // An earlier attempt has succeeded, or another node was faster.
      else
        write(changed, version);
    });
}

void journal_state::write(
  const std::vector<journal_page>& newest, std::uint64_t version) {
  auto rows = std::vector<side_row>{{journal_rows, std::to_string(newest.back().number)}};
  for (const auto& x : newest)
    rows.push_back({key_of_page(x.number), encode(x)});
  router::ask_data(
    self_, environment_.data, write_side_rows(std::move(rows), version, rows_deadline),
    [this](const expected<router::data_reply>& x) { ended(failure_of_write(x)); });
}

void journal_state::ended(const error& why) {
  storing_ = false;
  if (!why) {
    queue_.stored();
    stored_at_ = now();
  }
  if (!queue_.empty())
    plan(now() + (why && why != ec::wrong_state ? retry_after : gather_for));
}

// -- reading

void journal_state::read_newest(std::uint64_t count, pages_read done) {
  router::ask_data(
    self_, environment_.data, read_side_rows({journal_rows}, rows_deadline),
    [this, count, done = std::move(done)](const expected<router::data_reply>& x) {
      const auto found = side_rows_of(x);
      if (!found)
        return done(found.error(), 0);
      const auto& newest = found->front();
      if (!newest)
        return done(std::vector<journal_page>{}, 0);
      read_pages(number_in(newest), count, [done, version = newest->version](auto pages) {
        done(std::move(pages), version);
      });
    });
}

void journal_state::read_pages(
  std::uint64_t last, std::uint64_t count,
  std::function<void(expected<std::vector<journal_page>>)> done) {
  const auto first = last + 1 - std::min(count, last + 1);
  auto keys = std::vector<std::string>{};
  for (auto i = first; i <= last; ++i)
    keys.push_back(key_of_page(i));
  router::ask_data(
    self_, environment_.data, read_side_rows(std::move(keys), rows_deadline),
    [this, first, done = std::move(done)](const expected<router::data_reply>& x) {
      const auto rows = side_rows_of(x);
      if (!rows)
        return done(rows.error());
      auto result = std::vector<journal_page>{};
      for (std::size_t i = 0; i < rows->size(); ++i) {
        const auto& row = (*rows)[i];
        if (!row)
          continue;
        auto page = decode_journal_page(row->bytes);
        if (!page) // Without this page, the journal goes on, and replaces it.
          environment_.context->log.warn(
            "a page of the journal is left out", "page", first + i, "why", page.error());
        else if (page->number == first + i) // Else a newer one has replaced it.
          result.push_back(std::move(*page));
      }
      done(std::move(result));
    });
}

/// A search through the pages, from the newest to the oldest.
struct journal_state::search {
  journal_query wanted;
  std::vector<journal_event> found; ///< Newest first.
  caf::typed_response_promise<journal_excerpt> to;
  std::uint64_t newest = 0; ///< Page.

  [[nodiscard]] bool is_full() const {
    return wanted.count_max > 0 && found.size() >= wanted.count_max;
  }

  /// Returns whether older pages may have more.
  bool take(const journal_page& x) {
    auto is_recent = false;
    for (auto event = x.events.rbegin(); event != x.events.rend() && !is_full();
         ++event) {
      if (event->time < wanted.since)
        continue;
      is_recent = true;
      if (
        (!wanted.kind || event->kind == *wanted.kind)
        && (wanted.node.empty() || event->node == wanted.node))
        found.push_back(*event);
    }
    return is_recent && !is_full();
  }

  void end() {
    std::ranges::reverse(found);
    std::ranges::stable_sort(found, {}, &journal_event::time);
    to.deliver(journal_excerpt{std::move(found)});
  }
};

caf::result<journal_excerpt> journal_state::on(const journal_query& x) {
  const auto all = std::make_shared<search>();
  all->wanted = x;
  all->wanted.since = std::max(
    x.since,
    environment_.context->clock->wall_time() - duration{environment_.config.keep});
  all->to = self_->make_response_promise<journal_excerpt>();
  read_newest(pages_at_a_time, [this, all](auto pages, std::uint64_t) {
    if (!pages) {
      all->to.deliver(pages.error());
      return;
    }
    all->newest = pages->empty() ? 0 : pages->back().number;
    go_on(all, std::move(*pages));
  });
  return all->to;
}

void journal_state::go_on(
  const std::shared_ptr<search>& x, std::vector<journal_page> pages) {
  auto has_more = !pages.empty();
  for (auto page = pages.rbegin(); page != pages.rend() && has_more; ++page)
    has_more = x->take(*page);
  const auto oldest = pages.empty() ? 0 : pages.front().number;
  if (!has_more || oldest == 0 || x->newest - oldest + 1 >= journal_page::pages_max)
    return x->end();
  read_pages(oldest - 1, pages_at_a_time, [this, x](auto older) {
    if (older)
      go_on(x, std::move(*older));
    else
      x->to.deliver(older.error());
  });
}

journal_actor::behavior_type make_journal(
  journal_actor::stateful_pointer<journal_state> self, journal_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](journal_event& x) { state->on(std::move(x)); },
    [state](const journal_query& x) { return state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

void record(const parts::locator& of, journal_event x) {
  if (const auto journal = of.get<journal_actor>())
    caf::anon_send(journal, std::move(x));
}

} // namespace troupe::monitor
