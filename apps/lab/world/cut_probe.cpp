#include "apps/lab/world/cut_probe.hpp"

#include "actors/base/text.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto slow_link_pause = duration{std::chrono::milliseconds{700}};
constexpr auto hurried_link_count = std::size_t{4};

/// Two programs take backups, with pauses of up to this length.
constexpr auto cut_pauses_max
  = std::array<duration, 2>{std::chrono::seconds{1}, std::chrono::seconds{4}};

/// Each link overwrites the one that is so much older. So slots have few rows to move, and a stale
/// copy of a row shows.
constexpr auto ring_size = std::size_t{8};

slot slot_of_link(std::size_t writer, std::size_t link) {
  return slot{static_cast<std::uint16_t>(
    (link % ring_size * 6'007 + writer * 1'009 + 1) % storage::slot_count)};
}

/// These links are entries of the catalog. They have a place of the ring to themselves.
bool is_in_catalog(std::size_t writer, std::size_t link) {
  return writer == 0 && link % ring_size == 0;
}

std::string entry_of_link(std::size_t link) { return fmt::format("lab/link-{}", link); }

bool has_link(const cluster_cut& x, std::size_t writer, std::size_t link) {
  if (is_in_catalog(writer, link))
    return x.shards.at(storage::catalog_shard)
      ->get(storage::catalog_slot, storage::entry_row(entry_of_link(link)))
      .has_value();
  const auto latest
    = parse_number<std::size_t>(x.bytes_of(slot_of_link(writer, link), "ring"));
  return latest && *latest >= link;
}

} // namespace

void cut_probe::start() {
  write_slowly();
  for (const auto x : cut_pauses_max)
    cut_later(x);
}

bool cut_probe::idle() const {
  return running_cut_count_ == 0 && std::ranges::none_of(chains_, &chain::is_writing);
}

void cut_probe::later(duration pause, std::function<void()> step) const {
  client_.in().engine->after(pause, [this, step = std::move(step)] {
    if (!stopped_)
      step();
  });
}

// -- the chains

void cut_probe::write_slowly() {
  later(slow_link_pause, [this] { write_slowly(); });
  ask_for_links(1);
}

void cut_probe::ask_for_links(std::size_t count) {
  for (std::size_t i = 0; i < chains_.size(); ++i) {
    chains_.at(i).due = std::max(chains_.at(i).due, count);
    extend(i);
  }
}

void cut_probe::extend(std::size_t writer) {
  auto& x = chains_.at(writer);
  if (x.due == 0 || std::exchange(x.is_writing, true))
    return;
  --x.due;
  const auto link = x.acknowledged;
  const auto done = [this, &x, writer](bool is_written) {
    x.is_writing = false;
    x.acknowledged += is_written ? 1 : 0;
    later({}, [this, writer] { extend(writer); });
  };
  if (is_in_catalog(writer, link))
    return client_.put_entry({entry_of_link(link), "", storage::is_anything{}}, done);
  auto what = app_row_write("ring", std::to_string(link));
  // With this condition, an attempt that arrives late changes nothing.
  what.when.push_back({"ring", storage::is_absent{}, storage::space::app});
  if (link >= ring_size)
    what.when.back().what = storage::has_bytes{std::to_string(link - ring_size)};
  client_.write(slot_of_link(writer, link), std::move(what), done);
}

// -- the cuts

void cut_probe::cut_later(duration pause_max) {
  later(client_.random().between(duration{}, pause_max), [this, pause_max] {
    const auto cut = std::make_shared<cluster_cut>();
    ++running_cut_count_;
    client_.take_cut(*cut, [this, cut, pause_max, before = chains_](bool is_cut) {
      --running_cut_count_;
      if (is_cut)
        judge(*cut, before);
      cut_later(pause_max);
    });
    ask_for_links(hurried_link_count);
  });
}

void cut_probe::judge(const cluster_cut& x, const chain_set& before) {
  ++checked_count_;
  for (std::size_t writer = 0; writer < chains_.size(); ++writer) {
    auto unbroken = std::size_t{0};
    while (has_link(x, writer, unbroken))
      ++unbroken;
    if (unbroken < before.at(writer).acknowledged)
      return client_.in().violated(fmt::format(
        "backups: a cut lacks link {} of chain {}, which was acknowledged before it",
        unbroken, writer));
    for (auto link = unbroken; link <= chains_.at(writer).acknowledged; ++link)
      if (has_link(x, writer, link))
        return client_.in().violated(fmt::format(
          "backups: a cut has link {} of chain {}, but not the earlier link {}", link,
          writer, unbroken));
  }
}

} // namespace troupe::lab
