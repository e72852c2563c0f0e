// Feeds damaged input to the gRPC port, while replies arrive, the connection pauses and the node
// leaves. Each call must end once, and no memory may leak.

#include "router/http/gzip.hpp"
#include "router/http/nghttp2_server.hpp"
#include "tests/router/grpc/port/noted_backend.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <chrono>
#include <string>

namespace troupe::router::test {
using namespace troupe::router::grpc;

namespace {

using namespace std::literals;

constexpr auto bits = std::to_array(
  {"\0"sv, "\1"sv, "\xff\xff"sv, "%"sv, "%C3"sv, "\r\n"sv, " "sv, "/"sv, "9999999999"sv});
constexpr auto paths = std::to_array(
  {"/a.B/C"sv, "/a.B/C"sv, "/grpc.health.v1.Health/Watch"sv,
   "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"sv});
constexpr auto types = std::to_array(
  {"application/grpc"sv, "application/proto"sv, "application/connect+proto"sv});

std::string frame(char type, char flags, char stream, std::string_view payload) {
  auto result = std::string{
    0,
    static_cast<char>(payload.size() >> 8U),
    static_cast<char>(payload.size()),
    type,
    flags,
    0,
    0,
    0,
    stream};
  return result.append(payload);
}

std::string sometimes_damaged(std::string_view text, random_source& random) {
  return random.below(8) == 0 ? damaged(std::string{text}, bits, random)
                              : std::string{text};
}

std::string request(char stream, random_source& random) {
  auto head = "\x83\x86\1\1a"s; // POST, http and the host, in HPACK.
  const auto add = [&](std::string_view name, std::string_view good) {
    const auto value = sometimes_damaged(good, random);
    head.append({0, static_cast<char>(name.size())}).append(name);
    head.append(1, static_cast<char>(value.size())).append(value);
  };
  add(":path", any_of(paths, random));
  add("content-type", any_of(types, random));
  add("grpc-timeout", "5H");
  add("cookie", "a=b");
  if (random.below(2) == 0)
    add("grpc-encoding", "gzip");
  static const auto packed = to_gzip(std::string(3'000, '\x10'));
  auto body = std::string{};
  do {
    const auto flags = static_cast<std::uint8_t>(random.below(4) == 0);
    append_grpc_message(flags != 0 ? packed : "\x10\x10", body, flags);
  } while (random.below(4) == 0);
  body = sometimes_damaged(body, random);
  auto result = frame(1, 4, stream, head)
                + frame(0, static_cast<char>(random.below(8) > 0), stream, body);
  if (random.below(4) == 0) // RST_STREAM or WINDOW_UPDATE.
    result += frame(random.below(2) == 0 ? '\3' : '\10', 0, stream, "\0\1\0\0"sv);
  return result;
}

struct fuzzed_service final : http_service {
  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(const request_head& head, http_client& client) override {
    const auto dialect = rpc_dialect_of(head);
    if (!dialect) {
      client.abort();
      return nullptr;
    }
    ++begun;
    return rpc_exchange::begin(head, *dialect, {}, client, node);
  }

  void answer(random_source& random) {
    const auto task = node.tasks[random.below(node.tasks.size())];
    if (task.lacks_request && random.below(4) > 0)
      return task.tell(
        random.below(2) == 0 ? rpc_event{.needs_request = true}
                             : rpc_event{.uploaded = 0});
    auto event = rpc_event{std::string(random.below(2) * 40'000, 'x')};
    if (task.what.dialect.protocol == rpc_protocol::connect_unary || random.below(2) == 0)
      event.ending = ending_of(with_metadata(
        fail(ec::busy, ""),
        damaged("a: b\r\n\r\ngrpc-status: 5\r\ngrpc-message: %C3%BC\r\n", bits, random)));
    task.tell(std::move(event));
  }

  noted_backend node;
  std::size_t begun = 0;
};

/// Returns the number of tasks.
std::size_t run_connection(random_source& random) {
  auto input = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, {});
  for (auto stream = 1; stream < 20; stream += 2)
    input += request(static_cast<char>(stream), random);
  input = sometimes_damaged(input, random);
  auto service = fuzzed_service{};
  auto& node = service.node;
  const auto limits
    = http_client_limits{.http2 = http2_limits{.streams_max = 6, .resets_max = 4}};
  auto is_woken = false;
  const auto server
    = http2_server::make(service, limits, {"", false, [&] { is_woken = true; }});
  const auto flush = [&] {
    auto output = std::string{};
    if (std::exchange(is_woken, false))
      server->take_output(20'000, output);
  };
  for (auto rest = std::string_view{input}; !rest.empty() && !server->is_over();) {
    const auto part = rest.substr(0, random.between(1, 150));
    rest.remove_prefix(part.size());
    server->receive(part, node.clock);
    if (!node.tasks.empty() && random.below(2) == 0)
      service.answer(random);
    if (random.below(3) > 0)
      flush();
    if (random.below(10) == 0)
      server->tick(node.clock += 6s);
    if (random.below(100) == 0)
      server->leave(node.clock);
  }
  for (auto hour = 0; hour < 12; ++hour) {
    for (const auto& x : std::vector{node.tasks})
      x.tell(rpc_failure({grpc_code::deadline_exceeded}));
    server->tick(node.clock += 1h);
    while (is_woken && !server->is_over())
      flush();
  }
  expect(server->is_over(), input, "the connection of a silent client stays open");
  expect(server->held_bytes() == 0, input, "memory is still counted");
  expect(node.codes.size() == service.begun, input, "not each call has ended once");
  return node.tasks.size();
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  using namespace troupe::router::test;
  auto tasks = std::size_t{0};
  run_fuzzer(count, arguments, [&](troupe::random_source& random) {
    tasks += run_connection(random);
  });
  expect(tasks > 0, "", "no request was valid");
}
