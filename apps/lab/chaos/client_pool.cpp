#include "apps/lab/chaos/client_pool.hpp"

#include "actors/base/address.hpp"
#include "actors/base/assert.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/os/system_error.hpp"
#include "apps/lab/check/history_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <string_view>
#include <variant>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

namespace troupe::lab {

namespace {

constexpr auto prefixes = std::array<std::string_view, 3>{"reg", "list", "count"};

bool is_refusal(const router::redis::resp_error& x) {
  for (const auto* kind : {"CLUSTERDOWN ", "TRYAGAIN ", "MOVED "})
    if (x.text.starts_with(kind))
      return true;
  return false;
}

void take_scalar(const router::redis::resp_scalar& reply, recorded_operation& x) {
  if (const auto* refusal = std::get_if<router::redis::resp_error>(&reply)) {
    x.outcome
      = is_refusal(*refusal) ? operation_outcome::refused : operation_outcome::unknown;
    return;
  }
  x.outcome = operation_outcome::done;
  if (x.call == operation_call::write)
    return;
  if (const auto* text = std::get_if<std::string>(&reply))
    x.value = *text;
  else if (const auto* number = std::get_if<std::int64_t>(&reply))
    x.value = std::to_string(*number);
}

using namespace std::chrono_literals;

std::string request_of(const std::vector<std::string>& words) {
  auto result = "*" + std::to_string(words.size()) + "\r\n";
  for (const auto& word : words)
    result += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return result;
}

/// No call on the socket takes longer. Zero would mean no limit.
void limit(int descriptor, duration deadline) {
  const auto time = std::max(
    std::chrono::ceil<std::chrono::microseconds>(deadline), std::chrono::microseconds{1});
  const auto value = timeval{time / 1s, time % 1s / 1us};
  for (const auto option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    const auto set = ::setsockopt(descriptor, SOL_SOCKET, option, &value, sizeof value);
    TROUPE_ASSERT(set == 0);
  }
}

error lost(int number) {
  if (number == EAGAIN)
    return fail(ec::deadline_exceeded, "the node did not answer in time");
  return fail(ec::link_lost, sentence_of(actors::system_error("the connection", number)));
}

} // namespace

std::string key_supply::take(key_kind kind, std::size_t place) {
  const auto lock = std::lock_guard{mutex_};
  auto& state = places_[{kind, place}];
  if (state.operation_count >= operations_max || state.unknown_count >= unknown_max) {
    const auto prefix = std::string{prefixes[static_cast<std::size_t>(kind)]};
    state = {state.generation + 1, 0, 0, {}};
    state.key = prefix + std::to_string(place) + "." + std::to_string(state.generation);
    all_.insert(state.key);
  }
  ++state.operation_count;
  return state.key;
}

void key_supply::unknown(const std::string& key) {
  const auto lock = std::lock_guard{mutex_};
  for (auto& [place, state] : places_)
    if (state.key == key)
      ++state.unknown_count;
}

std::vector<std::string> key_supply::all() const {
  const auto lock = std::lock_guard{mutex_};
  return {all_.begin(), all_.end()};
}

operation_call draw_call(const operation_mix& mix, random_source& random) {
  const auto shares = std::array{
    std::pair{operation_call::read, mix.read},
    std::pair{operation_call::write, mix.write},
    std::pair{operation_call::swap, mix.swap},
    std::pair{operation_call::append, mix.append},
    std::pair{operation_call::add, mix.add}};
  auto drawn = random.below(mix.sum());
  for (const auto& [call, share] : shares) {
    if (drawn < share)
      return call;
    drawn -= share;
  }
  TROUPE_ASSERT(false);
  return operation_call::read;
}

key_kind kind_used_by(operation_call call, random_source& random) {
  switch (call) {
    case operation_call::append:
      return key_kind::list;
    case operation_call::add:
      return key_kind::counter;
    case operation_call::read:
      return static_cast<key_kind>(random.below(3));
    case operation_call::write:
    case operation_call::swap:
      break;
  }
  return key_kind::reg;
}

std::string argument_of(const recorded_operation& x) {
  if (x.call == operation_call::read)
    return {};
  if (x.call == operation_call::add)
    return "1";
  auto result = "c" + std::to_string(x.client) + "-" + std::to_string(x.request);
  if (x.call == operation_call::append)
    result += element_end;
  return result;
}

std::vector<std::string> words_of(const recorded_operation& x) {
  switch (x.call) {
    case operation_call::read:
      break;
    case operation_call::write:
      return {"SET", x.key, x.argument};
    case operation_call::swap:
      return {"SET", x.key, x.argument, "GET"};
    case operation_call::append:
      return {"APPEND", x.key, x.argument};
    case operation_call::add:
      return {"INCRBY", x.key, x.argument};
  }
  return {"GET", x.key};
}

bool is_ok(const router::redis::resp_value& reply) {
  const auto* scalar = std::get_if<router::redis::resp_scalar>(&reply);
  const auto* text = scalar ? std::get_if<std::string>(scalar) : nullptr;
  return text && *text == "OK";
}

void take_reply(const expected<router::redis::resp_value>& reply, recorded_operation& x) {
  x.outcome = operation_outcome::unknown;
  if (!reply)
    return;
  if (const auto* scalar = std::get_if<router::redis::resp_scalar>(&*reply))
    take_scalar(*scalar, x);
}

/// A client's connection to the RESP port of a node, for one command at a time.
///
/// Calls block, each at most for its deadline. Used by one thread.
class resp_client : public noncopyable {
public:
  ~resp_client() { close(); }

  /// Connects, and leaves the node before. Fails with ec::unreachable.
  /// @pre `where.host` is an IPv4 address.
  [[nodiscard]] error connect(const actors::address& where, duration deadline) {
    close();
    descriptor_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor_ < 0)
      return actors::system_error("socket", errno);
    limit(descriptor_, deadline);
    const auto at_once = 1;
    auto there = sockaddr_in{};
    there.sin_family = AF_INET;
    there.sin_port = htons(where.port);
    const auto is_address
      = ::inet_pton(AF_INET, where.host.c_str(), &there.sin_addr) == 1
        && ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &at_once, sizeof at_once)
             == 0;
    TROUPE_ASSERT(is_address);
    if (
      ::connect(descriptor_, reinterpret_cast<const sockaddr*>(&there), sizeof there)
      == 0)
      return {};
    const auto number = errno;
    close();
    return fail(
      ec::unreachable,
      sentence_of(actors::system_error("connect to " + to_string(where), number)));
  }

  [[nodiscard]] bool connected() const { return descriptor_ >= 0; }

  /// Sends `words` and waits for the reply. Fails with ec::deadline_exceeded or
  /// ec::link_lost, and closes the connection: the command may have been executed.
  /// @pre connected().
  [[nodiscard]] expected<router::redis::resp_value>
  command(const std::vector<std::string>& words, duration deadline) {
    TROUPE_ASSERT(connected());
    const auto until = std::chrono::steady_clock::now() + deadline;
    const auto request = request_of(words);
    limit(descriptor_, deadline);
    // It is small: the socket takes all of it or nothing.
    auto count = ::send(descriptor_, request.data(), request.size(), MSG_NOSIGNAL);
    auto number = errno;
    auto reply = std::string{};
    auto part = std::array<char, 4096>{};
    while (count > 0) {
      limit(descriptor_, until - std::chrono::steady_clock::now());
      count = ::recv(descriptor_, part.data(), part.size(), 0);
      number = errno;
      reply.append(part.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
      if (auto result = router::redis::read_reply(reply))
        return std::move(*result);
    }
    const auto failure
      = count == 0 ? fail(ec::link_lost, "the node closed the connection") : lost(number);
    close(); // A late reply must not be taken for that of the next command.
    return failure;
  }

  void close() {
    if (descriptor_ >= 0)
      static_cast<void>(::close(std::exchange(descriptor_, -1)));
  }

private:
  int descriptor_ = -1;
};

namespace {

constexpr auto connect_deadline = 500ms;
constexpr auto pause_after_failure = 20ms;

} // namespace

/// One client: a thread, a connection, a history.
class client_pool::client {
public:
  client(client_pool& pool, std::size_t place, history_file file, bool readonly)
      : pool_{pool}, file_{std::move(file)}, random_{pool.what_.seed + place},
        node_{place % pool.what_.nodes.size()}, number_{++pool.last_client_},
        readonly_{readonly} {}

  void run() {
    const auto home = node_;
    while (!pool_.stopping_ && !failure_) {
      if (pool_.what_.stay)
        node_ = home;
      const auto call = draw_call(pool_.what_.clients.mix, random_);
      const auto kind = kind_used_by(call, random_);
      if (!connect())
        continue;
      const auto place = random_.below(pool_.keys_.place_count());
      execute(call, pool_.keys_.take(kind, place));
      std::this_thread::sleep_for(pool_.what_.clients.pause);
    }
    connection_.close();
  }

  /// Whether `key` was read; tries each node once.
  bool read(const std::string& key) {
    for (std::size_t i = 0; i < pool_.what_.nodes.size() && !failure_; ++i) {
      if (connect() && execute(operation_call::read, key).done())
        return true;
      go_on();
    }
    return false;
  }

  [[nodiscard]] const error& last_error() const { return failure_; }

private:
  [[nodiscard]] const apps::local_node& node() const { return pool_.what_.nodes[node_]; }

  /// Connects to the next node when the connection is broken.
  bool connect() {
    if (connection_.connected())
      return true;
    if (!connection_.connect(node().resp, connect_deadline) && say_readonly())
      return true;
    go_on();
    std::this_thread::sleep_for(pause_after_failure);
    return false;
  }

  /// Returns whether the node knows if this client may read from slaves.
  bool say_readonly() {
    if (!readonly_)
      return true;
    const auto reply = connection_.command({"READONLY"}, connect_deadline);
    return reply && is_ok(*reply);
  }

  void go_on() {
    connection_.close();
    node_ = (node_ + 1) % pool_.what_.nodes.size();
  }

  recorded_operation execute(operation_call call, std::string key) {
    auto result = recorded_operation{};
    result.client = number_;
    result.request = ++request_;
    result.call = call;
    result.key = std::move(key);
    result.node = node().name;
    result.readonly = readonly_;
    result.argument = argument_of(result);
    if (call == operation_call::write || call == operation_call::swap)
      result.argument.resize(
        std::max<std::size_t>(
          result.argument.size(), pool_.what_.clients.value_size.bytes),
        '_');
    result.invoked = pool_.what_.clock.now();
    note(file_.invoked(result));
    const auto reply = connection_.command(words_of(result), pool_.what_.clients.timeout);
    result.returned = pool_.what_.clock.now();
    take_reply(reply, result);
    note(file_.returned(result));
    settle(result);
    return result;
  }

  void settle(const recorded_operation& x) {
    if (x.done())
      ++pool_.done_count_;
    if (x.outcome == operation_outcome::unknown) {
      if (x.call != operation_call::read)
        pool_.keys_.unknown(x.key);
      number_ = ++pool_.last_client_;
      request_ = 0;
    }
    if (!connection_.connected())
      go_on();
    else if (!x.done())
      std::this_thread::sleep_for(pause_after_failure);
  }

  void note(error failure) {
    if (!failure_)
      failure_ = std::move(failure);
  }

  client_pool& pool_;
  history_file file_;
  random_source random_;
  std::size_t node_;
  std::size_t number_;
  std::uint64_t request_ = 0;
  bool readonly_;
  resp_client connection_;
  error failure_;
};

client_pool::client_pool(client_setting what)
    : what_{std::move(what)}, keys_{what_.clients.key_count} {}

client_pool::~client_pool() {
  static_cast<void>(stop()); // The owner has called `stop` when it needs the error.
}

error client_pool::start() {
  for (std::size_t i = 0; i < what_.clients.count; ++i) {
    auto file
      = history_file::create(what_.directory + "/" + std::to_string(i) + ".jsonl");
    if (!file)
      return file.error();
    clients_.push_back(std::make_unique<client>(
      *this, i, std::move(*file), i < what_.clients.readonly_count));
  }
  for (auto& x : clients_)
    threads_.emplace_back([one = x.get()] { one->run(); });
  return {};
}

error client_pool::stop() {
  stopping_ = true;
  for (auto& x : threads_)
    x.join();
  threads_.clear();
  for (const auto& x : clients_)
    if (x->last_error())
      return x->last_error();
  return {};
}

error client_pool::read_all_keys(duration deadline) {
  auto file = history_file::create(what_.directory + "/final.jsonl");
  if (!file)
    return file.error();
  auto reader = client{*this, 0, std::move(*file), false};
  for (const auto& key : keys_.all()) {
    const auto until = what_.clock.now() + deadline;
    while (!reader.read(key)) {
      if (reader.last_error())
        return reader.last_error();
      if (what_.clock.now() >= until)
        return fail(ec::deadline_exceeded, "no node has an answer to a read of " + key);
      std::this_thread::sleep_for(pause_after_failure);
    }
  }
  return {};
}

} // namespace troupe::lab
