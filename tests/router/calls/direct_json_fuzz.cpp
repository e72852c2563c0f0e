// Feeds damaged JSON and damaged messages to the direct JSON codec and to Protobuf's library.

#include "tests/router/calls/json_samples.hpp"
#include "tests/support/fuzz.hpp"

#include <string>

int main(int count, char** arguments) {
  using namespace troupe::router::test;
  auto samples = json_samples{};
  return run_fuzzer(count, arguments, [&](troupe::random_source& random) {
    const auto& type = samples.type(random.chance(0.7) ? "Common" : "Rare");
    const auto message = samples.message(type, random);
    const auto bytes = damaged(message, json_samples::message_damage, random);
    expect(samples.writes_alike(type, bytes), bytes, "the library writes other JSON");
    const auto printed = troupe::router::json_from_protobuf(type, message);
    for (const auto& whole : {printed.value_or("{}"), json_samples::json(type, random)}) {
      const auto text = damaged(whole, json_samples::json_damage, random);
      expect(samples.reads_alike(type, text), text, "the library reads another message");
    }
  });
}
