#include "apps/mall/sale.hpp"

#include "actors/base/config.hpp"
#include "actors/os/system_error.hpp"
#include "apps/base/connection.hpp"
#include "apps/local/up.hpp"
#include "apps/mall/inventory_calls.hpp"
#include "apps/mall/sale_book.hpp"
#include "apps/mall/sale_floor.hpp"
#include "cluster/membership/admin.pb.h"
#include "storage/shards/admin.pb.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>
#include <vector>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::mall {

namespace {

using namespace std::chrono_literals;

constexpr auto ask_deadline = 2s;
constexpr auto interval = 250ms;

std::string summary(
  const storage::v1::ShardsQuery::Reply& shards,
  const cluster::v1::MembersQuery::Reply& members) {
  auto masters = std::map<std::string, std::size_t>{};
  auto without = std::size_t{0};
  for (const auto& x : shards.shards())
    if (x.has_master())
      ++masters[x.master()];
    else
      ++without;
  auto result = std::string{"masters"};
  for (const auto& [name, count] : masters)
    result += " " + name + ":" + std::to_string(count);
  if (without > 0)
    result += ", shards without a master " + std::to_string(without);
  auto down = std::string{};
  for (const auto& x : members.members())
    if (x.state() != "alive")
      down += " " + x.name();
  return down.empty() ? result : result + ", down" + down;
}

/// Looks at the cluster while a sale goes on: who is master of what, who is down.
class sale_watch {
public:
  /// Looks through any of the nodes at these link addresses, on a thread of its own.
  explicit sale_watch(std::vector<std::string> nodes)
      : thread_{[this, nodes = std::move(nodes)](const std::stop_token& stop) {
          watch(stop, nodes);
        }} {}

  /// "masters n1:2 n2:2 n3:1, down n2"; empty until something was seen.
  [[nodiscard]] std::string seen() const {
    auto guard = std::lock_guard{mutex_};
    return seen_;
  }

private:
  void watch(const std::stop_token& stop, std::vector<std::string> nodes) {
    auto client = apps::connection{};
    auto connected = false;
    for (std::size_t next = 0; !stop.stop_requested();
         std::this_thread::sleep_for(interval)) {
      if (!connected)
        connected = !client.connect(nodes[next++ % nodes.size()], ask_deadline);
      if (!connected)
        continue;
      auto shards = client.ask(storage::v1::ShardsQuery{}, ask_deadline);
      auto members = client.ask(cluster::v1::MembersQuery{}, ask_deadline);
      connected = shards && members;
      if (!connected)
        continue;
      auto guard = std::lock_guard{mutex_};
      seen_ = summary(*shards, *members);
    }
  }

  mutable std::mutex mutex_;
  std::string seen_;
  std::jthread thread_; // Last: it uses the others.
};

using clock_type = std::chrono::steady_clock;

// After the ports close: answers that are still under way.
constexpr auto last_answers = 20s;
constexpr auto tick = 20ms;
constexpr auto line_interval = 500ms;
constexpr auto stocking_deadline = 20s;
constexpr auto plenty = std::uint64_t{1'000};

time_point now() { return time_point{clock_type::now().time_since_epoch()}; }

std::string milliseconds(duration x) {
  auto out = std::ostringstream{};
  out << std::fixed << std::setprecision(1)
      << static_cast<double>(
           std::chrono::duration_cast<std::chrono::microseconds>(x).count())
           / 1'000.0
      << " ms";
  return out.str();
}

duration quantile(std::vector<duration> xs, double share) {
  if (xs.empty())
    return {};
  auto nth = static_cast<std::size_t>(share * static_cast<double>(xs.size() - 1));
  std::ranges::nth_element(xs, xs.begin() + static_cast<std::ptrdiff_t>(nth));
  return xs[nth];
}

/// Answers from the client's threads, for the thread of the sale.
template <class T>
class answer_queue {
public:
  void push(T x) {
    auto guard = std::lock_guard{mutex_};
    answers_.push_back(std::move(x));
    arrived_.notify_one();
  }

  /// What has come; waits for `timeout` when there is nothing.
  std::deque<T> take(duration timeout) {
    auto lock = std::unique_lock{mutex_};
    arrived_.wait_for(lock, timeout, [this] { return !answers_.empty(); });
    return std::exchange(answers_, {});
  }

private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<T> answers_;
};

/// The sale itself: one thread that asks and listens.
class sale {
public:
  explicit sale(sale_options options) : options_{std::move(options)} {}

  error open() {
    if (auto why = client_.connect(to_string(options_.connect)))
      return why;
    return stock_all();
  }

  void hold() {
    auto watch = sale_watch{client_.nodes()};
    floor_.emplace(stocked_, options_.buyer_count, random_source{options_.seed}, now());
    auto begin = now();
    auto end = begin + std::chrono::seconds{options_.length_seconds};
    while (now() < end && !(floor_->sold_out() && floor_->under_way_count() == 0)) {
      ask_all();
      listen(tick);
      show(watch, begin);
    }
    took_ = now() - begin;
    auto timeout = now() + last_answers;
    while (floor_->under_way_count() > 0 && now() < timeout)
      listen(tick);
    if (on_terminal_)
      std::cout << "\r\x1b[K";
  }

  [[nodiscard]] journal close() { return floor_->close(); }

  /// A node that answers, another one than the last orders went through, unless that is
  /// alone.
  [[nodiscard]] std::string other_node() const {
    for (const auto& address : client_.nodes())
      if (auto probe = mall_client{}; !probe.connect(address))
        return address;
    return client_.nodes().back();
  }

  void report(std::ostream& out) const {
    const auto& x = floor_->totals();
    auto seconds = to_seconds(took_);
    out << x.orders << " orders in " << std::fixed << std::setprecision(1) << seconds
        << " s, " << static_cast<std::uint64_t>(static_cast<double>(x.orders) / seconds)
        << " orders per second; " << x.refused << " refused (sold out), " << x.retries
        << " asked again after an error\n"
        << "a buyer waited " << milliseconds(quantile(floor_->waits(), 0.5)) << " (p50), "
        << milliseconds(quantile(floor_->waits(), 0.99)) << " (p99), "
        << milliseconds(x.longest_wait)
        << " (longest); the longest time without an order " << milliseconds(x.longest_gap)
        << '\n';
  }

private:
  using answer = std::pair<std::size_t, expected<reservation>>;

  error stock_all() {
    for (std::uint32_t i = 1; i <= options_.item_count; ++i)
      stocked_["s" + std::to_string(options_.seed) + "-" + std::to_string(i)]
        = options_.scarce_count * (i % 2 == 0 ? 1 : plenty);
    // Shared: an answer may come when nobody waits for it any more.
    auto answers = std::make_shared<stock_answers>();
    for (const auto& [item, count] : stocked_)
      stock(item, answers);
    auto missing = stocked_.size();
    auto result = error{};
    for (auto end = now() + stocking_deadline; missing > 0 && now() < end;)
      for (const auto& [item, x] : answers->take(tick)) {
        if (x && *x && **x == mall::stock{stocked_[item], 0}) {
          --missing;
        } else if (x) {
          return fail(
            ec::already_exists, "item " + item
                                  + " was on sale before; hold this sale with another "
                                    "--seed");
        } else {
          // A shard between two masters; an item is put on sale once however often.
          result = x.error();
          stock(item, answers);
        }
      }
    if (missing > 0 && !result)
      result = fail(ec::deadline_exceeded, "the items could not be put on sale in time");
    return missing > 0 ? result : error{};
  }

  using stock_answers
    = answer_queue<std::pair<std::string, expected<std::optional<mall::stock>>>>;

  void stock(const std::string& item, const std::shared_ptr<stock_answers>& answers) {
    client_.stock(item, stocked_.at(item), [answers, item](auto x) {
      answers->push({item, std::move(x)});
    });
  }

  void ask_all() {
    for (auto& x : floor_->next_asks(now()))
      client_.reserve(x.item, x.name, x.what, [this, buyer = x.buyer](auto result) {
        answers_.push({buyer, std::move(result)});
      });
  }

  void listen(duration timeout) {
    for (auto& [buyer, result] : answers_.take(timeout))
      floor_->answered(buyer, result, now());
  }

  void show(const sale_watch& watch, time_point begin) {
    if (!on_terminal_ || now() < next_line_)
      return;
    next_line_ = now() + line_interval;
    const auto& x = floor_->totals();
    auto rate = 2 * (x.orders - std::exchange(shown_orders_, x.orders));
    auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now() - begin);
    std::cout << "\r\x1b[K" << seconds.count() << " s  " << rate << " orders/s  p99 "
              << milliseconds(quantile(floor_->waits(), 0.99)) << "  " << watch.seen()
              << std::flush;
  }

  sale_options options_;
  std::map<std::string, std::uint64_t> stocked_;
  answer_queue<answer> answers_;
  std::optional<sale_floor> floor_;
  duration took_{};
  bool on_terminal_ = isatty(STDOUT_FILENO) == 1;
  time_point next_line_;
  std::uint64_t shown_orders_ = 0;
  mall_client client_; // Last: its threads use the others.
};

expected<int> run_fresh(const std::vector<std::string>& arguments) {
  auto program = apps::own_program();
  if (!program)
    return program.error();
  auto words = std::vector<char*>{program->data()};
  auto copies = arguments;
  for (auto& x : copies)
    words.push_back(x.data());
  words.push_back(nullptr);
  auto child = pid_t{};
  std::cout.flush();
  if (auto code
      = ::posix_spawn(&child, program->c_str(), nullptr, nullptr, words.data(), environ);
      code != 0)
    return actors::system_error("cannot run " + *program, code);
  auto status = 0;
  while (::waitpid(child, &status, 0) < 0)
    if (errno != EINTR)
      return actors::system_error("cannot wait for " + *program, errno);
  return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
}

error write_file(const std::string& path, const std::string& text) {
  auto file = std::ofstream{path, std::ios::binary | std::ios::trunc};
  file << text;
  file.close();
  if (!file)
    return actors::system_error("cannot write the journal " + path, errno);
  return {};
}

void print(const verdict& x, std::ostream& out) {
  out << "stocked " << x.stocked << " = sold " << x.sold << " + left " << x.left << "; "
      << x.acknowledged << " acknowledged orders read back, of " << x.unknown
      << " without an answer " << x.happened << " had happened\n";
  if (x.ghosts > 0)
    out << "refused orders that exist: " << x.ghosts << '\n';
  if (x.unbalanced > 0)
    out << "items whose books do not balance: " << x.unbalanced << '\n';
  out << "oversold " << x.oversold << "\nlost " << x.lost << '\n';
}

/// Reads back what the journal names, with many requests under way.
class reader {
public:
  reader(const journal& book, std::size_t under_way_max)
      : journal_{book}, under_way_max_{under_way_max} {
    found_.orders.resize(book.attempts.size());
  }

  expected<findings> read(mall_client& client) {
    for (const auto& [item, count] : journal_.stocked)
      ask([&, name = item](auto done) {
        client.stock(name, std::nullopt, [this, name, done](const auto& x) {
          auto guard = std::lock_guard{mutex_};
          if (x && *x)
            found_.stocks[name] = **x;
          done(x ? error{} : x.error());
        });
      });
    for (std::size_t i = 0; i < journal_.attempts.size(); ++i)
      ask([&, i](auto done) {
        const auto& x = journal_.attempts[i];
        client.find_order(x.item, x.name, [this, i, done](const auto& order) {
          auto guard = std::lock_guard{mutex_};
          if (order)
            found_.orders[i] = *order;
          done(order ? error{} : order.error());
        });
      });
    auto lock = std::unique_lock{mutex_};
    ended_.wait(lock, [this] { return under_way_ == 0; });
    if (failure_)
      return failure_;
    return std::move(found_);
  }

private:
  /// Waits until fewer than `under_way_max_` requests are open, then starts `question`, unless a
  /// request has failed. The wait ends, because each request has a deadline.
  template <class Question>
  void ask(Question question) {
    {
      auto lock = std::unique_lock{mutex_};
      ended_.wait(lock, [this] { return under_way_ < under_way_max_; });
      if (failure_)
        return;
      ++under_way_;
    }
    // Called with the mutex held.
    question([this](const error& why) {
      if (why)
        failure_ = why;
      --under_way_;
      ended_.notify_one();
    });
  }

  const journal& journal_;
  std::size_t under_way_max_;
  findings found_;
  std::mutex mutex_;
  std::condition_variable ended_;
  std::size_t under_way_ = 0;
  error failure_;
};

} // namespace

expected<int> run_sale(const sale_options& given) {
  auto options = given;
  if (
    options.buyer_count == 0 || options.item_count == 0 || options.scarce_count == 0
    || options.length_seconds == 0)
    return fail(
      ec::invalid_argument,
      "--buyers, --items, --stock and --seconds must be at least 1");
  if (options.seed == 0)
    options.seed = entropy_seed() % 1'000'000'000 + 1;
  if (options.journal.empty())
    options.journal = (std::filesystem::temp_directory_path()
                       / ("mall-sale-" + std::to_string(options.seed) + ".journal"))
                        .string();
  auto sale = mall::sale{options};
  if (auto why = sale.open())
    return why;
  std::cout << options.buyer_count << " buyers, " << options.item_count << " items, "
            << options.length_seconds << " s, seed " << options.seed << std::endl;
  sale.hold();
  if (auto why = write_file(options.journal, print(sale.close())))
    return why;
  sale.report(std::cout);
  return run_fresh(
    {"check", "--connect", sale.other_node(), "--journal", options.journal});
}

// The check of a sale (sale.hpp): everything is read back, through one node.

expected<int> run_check(const check_options& options) {
  auto file = std::ifstream{options.journal, std::ios::binary};
  auto text = std::string{std::istreambuf_iterator<char>{file}, {}};
  if (!file.good() && !file.eof())
    return actors::system_error("cannot read the journal " + options.journal, errno);
  auto book = parse_journal(text);
  if (!book || book->stocked.empty())
    return fail(
      ec::invalid_argument,
      options.journal + " is no journal of a sale; name one with --journal");
  auto client = mall_client{};
  if (auto why = client.connect(to_string(options.connect)))
    return why;
  auto under_way_max = std::size_t{256};
  auto found = read_at_rest(*book, [&] {
    auto reading = reader{*book, under_way_max}.read(client);
    // On slow machines, concurrent requests queue for longer than their deadline.
    if (!reading && reading.error() == ec::deadline_exceeded)
      under_way_max = std::max<std::size_t>(under_way_max / 4, 1);
    return reading;
  });
  if (!found)
    return found.error();
  std::cout << "checked by a fresh process through " << client.node_name() << ":\n";
  auto result = judge(*book, *found);
  print(result, std::cout);
  return result.good() ? EXIT_SUCCESS : EXIT_FAILURE;
}

} // namespace troupe::mall
