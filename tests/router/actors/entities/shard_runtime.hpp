/// An actor for services, without an actor: reads and writes rows in memory when it is told.
#pragma once

#include "router/calls/service.hpp"
#include "router/data/messages.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/row_fetch.hpp"
#include "storage/model/row_scan.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::apps::test {

/// The rows of a cluster.
class shared_rows final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    const auto found = rows_.find({in, std::string{key}});
    return found == rows_.end() ? std::nullopt : std::optional{found->second};
  }
  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    auto i = rows_.lower_bound({in, std::string{from}});
    while (i != rows_.end() && i->first.in == in && visit(i->first.key, i->second))
      ++i;
  }

  void restore(const shared_rows& from) {
    rows_ = from.rows_;
    end_ = from.end_;
  }

  /// Stores a row whose key is that of an existing one, followed by `more`.
  void copy(const std::string& key, const std::string& more) {
    for (const auto& [place, value] : rows_)
      if (place.key == key)
        rows_[{place.in, key + more}] = value;
  }

  [[nodiscard]] router::data_reply execute(const router::data_write_request& x) {
    auto done
      = storage::evaluate(std::get<storage::conditional_write>(x.what), x.in, *this);
    ++end_;
    for (auto& each : done.effects) {
      const auto place = storage::row_place{{x.in, each.space}, each.key};
      if (each.value)
        each.value->version = end_;
      if (each.value)
        rows_[place] = *each.value;
      else
        rows_.erase(place);
    }
    return {shard_id{1}, std::move(done.reply), {epoch{1}, lsn{end_}}, {}, end_};
  }

  [[nodiscard]] router::data_reply execute(const router::data_read_request& x) const {
    if (const auto* what = std::get_if<storage::command>(&x.what)) {
      auto job = storage::scan_job{storage::decode_scan(*what).value(), x.in};
      job.end.in = job.what.last.next();
      return {shard_id{1}, encode(storage::read_page(job, *this)), {}};
    }
    return {
      shard_id{1},
      storage::fetch_rows(std::get<storage::row_fetch>(x.what), x.in, x.keys, *this),
      {}};
  }

private:
  std::map<storage::row_place, storage::row> rows_;
  std::uint64_t end_ = 0;
};

class shard_runtime final : public router::service_runtime {
public:
  explicit shard_runtime(shared_rows& rows) : rows_{rows} {}

  router::call_id
  call(const std::string&, router::call_request x, router::call_ended done) override {
    calls.emplace_back(std::move(x), std::move(done));
    return {{}, calls.size()};
  }
  void cancel(const router::call_id&) override {}
  void report_overload(const error&) override { ++overloads_count; }
  void after(duration, std::function<void()> what) override {
    timers.push_back(std::move(what));
  }
  [[nodiscard]] time_point now() const override { return present; }
  [[nodiscard]] bool is_draining() const override { return drains; }
  [[nodiscard]] std::string nodes_without_replies() const override { return old_nodes; }

  void read(router::data_read_request x, router::rows_answered done) override {
    ++reads_count;
    last_terms = {x.level, {}, x.lag_max};
    under_way_.emplace_back([this, x = std::move(x), done] { done(rows_.execute(x)); });
  }
  void write(router::data_write_request x, router::rows_answered done) override {
    ++writes_count;
    under_way_.emplace_back([this, x = std::move(x), done] { done(rows_.execute(x)); });
  }

  /// Lets the shard execute one request. Returns whether there was one.
  bool step() {
    if (under_way_.empty())
      return false;
    const auto next = std::move(under_way_.front());
    under_way_.erase(under_way_.begin());
    next();
    return true;
  }
  void settle() {
    while (step())
      ;
  }

  std::vector<std::pair<router::call_request, router::call_ended>> calls;
  std::vector<std::function<void()>> timers;
  time_point present = time_point{} + std::chrono::hours{1};
  int reads_count = 0;
  storage::read_terms last_terms; ///< Of the last read.
  int writes_count = 0;
  int overloads_count = 0;
  bool drains = false;
  std::string old_nodes;

private:
  shared_rows& rows_;
  std::vector<std::function<void()>> under_way_;
};

} // namespace troupe::apps::test
