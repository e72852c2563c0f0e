// Sends one command with changing keys and values to servers that speak RESP. Unlike
// redis-benchmark, it can write each key once, with values that do not compress, wait for a
// replica after each batch, and send at a fixed rate. A call is a batch of commands.
#include "storage/model/key_slot.hpp"
#include "tests/bench/yardstick.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <exception>
#include <iostream>
#include <iterator>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <fmt/compile.h>

namespace {

using namespace troupe;
namespace asio = boost::asio;
using asio::ip::tcp;
using load_clock = bench::call_load::clock;

struct load_options {
  std::vector<std::uint16_t> ports{};
  std::vector<std::string> command{};
  std::vector<std::string> then{};
  std::string slots{}; ///< For each slot, a digit: the index of its port.
  std::uint32_t depth = 1;
  std::uint32_t keys = 100'000;
  std::uint32_t bytes = 64;
  std::uint32_t rate = 0;
  std::uint32_t database = 0;
  bool in_order = false;
};

/// Makes the bytes of the batches.
class batch_maker {
public:
  explicit batch_maker(const load_options& options)
      : options_{options}, noise_(noise_bytes + options.bytes, '\0') {
    std::ranges::generate(noise_, [&] { return static_cast<char>(random_()); });
    if (options.slots.empty())
      return;
    keys_of_port_.resize(options.ports.size());
    for (auto i = std::uint32_t{0}; i < options.keys; ++i) {
      const auto digit = options.slots.at(storage::key_slot(key_of(i)).value());
      keys_of_port_.at(static_cast<std::size_t>(digit - '0')).push_back(i);
    }
  }

  /// The result is valid until the next call.
  std::string_view next(std::size_t port) {
    batch_.clear();
    for (auto i = std::uint32_t{0}; i < options_.depth; ++i)
      put(options_.command, port);
    if (!options_.then.empty())
      put(options_.then, port);
    return batch_;
  }

private:
  static constexpr auto noise_bytes = std::size_t{1} << 20;

  std::string_view key_of(std::uint64_t number) {
    const auto* end = fmt::format_to(key_.data(), FMT_COMPILE("key:{:010}"), number);
    return {key_.data(), end};
  }

  std::uint64_t next_number(std::size_t port) {
    if (!keys_of_port_.empty())
      return keys_of_port_[port].at(random_() % keys_of_port_[port].size());
    return (options_.in_order ? counter_++ : random_()) % options_.keys;
  }

  void put(const std::vector<std::string>& words, std::size_t port) {
    fmt::format_to(std::back_inserter(batch_), FMT_COMPILE("*{}\r\n"), words.size());
    for (std::string_view word : words) {
      if (word == "KEY")
        word = key_of(next_number(port));
      else if (word == "VALUE")
        word = std::string_view{noise_}.substr(random_() % noise_bytes, options_.bytes);
      else if (word == "NUMBER")
        word = {
          key_.data(), fmt::format_to(key_.data(), FMT_COMPILE("{}"), random_() >> 34)};
      fmt::format_to(std::back_inserter(batch_), FMT_COMPILE("${}\r\n"), word.size());
      batch_.append(word).append("\r\n");
    }
  }

  const load_options& options_;
  std::mt19937_64 random_{std::random_device{}()};
  std::string noise_;
  std::vector<std::vector<std::uint32_t>> keys_of_port_;
  std::uint64_t counter_ = 0;
  std::array<char, 32> key_{};
  std::string batch_;
};

/// Finds the ends of batches in the replies of one connection.
class reply_counter {
public:
  explicit reply_counter(std::int64_t replies) : replies_{replies}, awaited_{replies} {}

  /// Calls `ended(ok)` for each batch that these bytes complete. An error, a missing key or an
  /// empty hash fails a batch: such replies are cheap, and would flatter the server.
  template <class Ended>
  void take(std::string_view bytes, Ended ended) {
    auto rest = std::string_view{buffer_.append(bytes)};
    while (take_one(rest)) {
      if (--awaited_ > 0)
        continue;
      awaited_ = replies_;
      ended(std::exchange(ok_, true));
    }
    buffer_.erase(0, buffer_.size() - rest.size());
  }

private:
  bool take_one(std::string_view& rest) {
    const auto end = rest.find('\n');
    if (end == std::string_view::npos)
      return false;
    const auto kind = rest.front();
    auto number = std::int64_t{0};
    std::from_chars(rest.data() + 1, rest.data() + end, number);
    auto size = end + 1;
    if (kind == '$' && number >= 0)
      size += static_cast<std::size_t>(number) + 2;
    if (size > rest.size())
      return false;
    if (kind == '-' || (kind == '$' && number < 0) || (kind == '*' && number <= 0)) {
      if (ok_)
        std::cerr << "resp_load: the reply is " << rest.substr(0, size);
      ok_ = false;
    } else if (kind == '*') {
      awaited_ += number;
    }
    rest.remove_prefix(size);
    return true;
  }

  std::int64_t replies_;
  std::int64_t awaited_;
  bool ok_ = true;
  std::string buffer_;
};

/// What the connections of a run share.
struct load_run {
  const load_options& options;
  batch_maker& batches;
  bench::call_load load;
  asio::io_context loop{1};
};

/// An exception of the network ends the program.
class connection {
public:
  connection(load_run& run, std::size_t port)
      : run_{run}, port_{port}, socket_{run.loop},
        replies_{run.options.depth + (run.options.then.empty() ? 0 : 1)} {
    socket_.connect({asio::ip::address_v4::loopback(), run.options.ports[port]});
    socket_.set_option(tcp::no_delay{true});
    if (run.options.database != 0)
      select(run.options.database);
    read();
  }

  /// The time of the call counts from `planned`, so a late sender hides no delay.
  void call(load_clock::time_point planned) {
    since_.push_back(planned);
    const auto batch = run_.batches.next(port_);
    asio::write(socket_, asio::buffer(batch.data(), batch.size()));
  }

  void call_if_wanted() {
    // A replica of Valkey reports its last sync up to a second late, unless more writes follow.
    const auto goes_on = !run_.options.then.empty() && !run_.load.done();
    if (run_.options.rate == 0 && (run_.load.wants_more() || goes_on))
      call(run_.load.begin());
  }

private:
  void select(std::uint32_t database) {
    asio::write(socket_, asio::buffer(fmt::format("SELECT {}\r\n", database)));
    auto reply = std::string(5, '\0');
    asio::read(socket_, asio::buffer(reply));
    if (reply != "+OK\r\n")
      throw std::runtime_error{"SELECT has failed"};
  }

  void read() {
    socket_.async_read_some(
      asio::buffer(input_), [this](boost::system::error_code error, std::size_t size) {
        if (error)
          throw boost::system::system_error{error};
        replies_.take({input_.data(), size}, [this](bool ok) { ended(ok); });
        read();
      });
  }

  void ended(bool ok) {
    run_.load.end(since_.front(), ok);
    since_.pop_front();
    if (run_.load.done())
      run_.loop.stop();
    call_if_wanted();
  }

  load_run& run_;
  std::size_t port_;
  tcp::socket socket_;
  reply_counter replies_;
  std::deque<load_clock::time_point> since_;
  std::array<char, std::size_t{32} << 10> input_{};
};

/// Begins the calls at even intervals, on the connections in turn.
void call_at_fixed_rate(load_run& run, std::deque<connection>& all, std::uint64_t calls) {
  const auto interval = std::chrono::nanoseconds{1'000'000'000 / run.options.rate};
  auto timer = asio::steady_timer{run.loop};
  auto planned = load_clock::now();
  for (auto i = std::uint64_t{0}; i < calls; ++i, planned += interval) {
    auto is_due = false;
    timer.expires_at(planned);
    timer.async_wait([&](boost::system::error_code) { is_due = true; });
    while (!is_due)
      run.loop.run_one();
    all[i % all.size()].call(planned);
  }
}

load_options read_options(int argc, char** argv) {
  auto x = load_options{};
  auto app
    = CLI::App{"Reads lines 'CALLS CONNECTIONS', and answers each with its result."};
  app.add_option("command", x.command, "its words; KEY, VALUE and NUMBER are replaced")
    ->required();
  app.add_option("--port", x.ports, "of a server on this machine")->required();
  app.add_option("--slots", x.slots, "for each slot, the index of its port");
  app.add_option("--then", x.then, "a command that ends each batch");
  app.add_option("--depth", x.depth, "commands of a batch")->check(CLI::PositiveNumber);
  app.add_option("--keys", x.keys, "different keys")->check(CLI::PositiveNumber);
  app.add_option("--bytes", x.bytes, "of a value");
  app.add_option("--rate", x.rate, "calls per second, whether or not replies arrive");
  app.add_option("--database", x.database, "which each connection selects");
  app.add_flag("--in-order", x.in_order, "takes the keys one after the other");
  app.parse(argc, argv);
  return x;
}

} // namespace

int main(int argc, char** argv) try {
  const auto options = read_options(argc, argv);
  auto batches = batch_maker{options};
  bench::obey([&](std::uint64_t calls, std::uint32_t in_flight) {
    auto run = load_run{options, batches, {calls, in_flight}};
    auto connections = std::deque<connection>{};
    for (auto i = std::size_t{0}; i < in_flight; ++i)
      connections.emplace_back(run, i % options.ports.size()).call_if_wanted();
    if (options.rate > 0)
      call_at_fixed_rate(run, connections, calls);
    run.loop.run();
    return run.load.result();
  });
} catch (const std::exception& x) {
  std::cerr << "resp_load: " << x.what() << '\n';
  return EXIT_FAILURE;
}
