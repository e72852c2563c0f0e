// An app with streams and a slow service, for tests/integration/calls/streams_test.py and
// overload_test.py. `ticker_app read ADDRESS NAME COUNT BYTES` is a client: for each line of its
// input it takes as many messages as the line says, and prints the last count or the end.
#include "tests/apps/kit/ticker_services.hpp"

#include <chrono>
#include <functional>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include <troupe/connection.hpp>

namespace {

using namespace ticker;

/// The count of a request is its deadline, in milliseconds since 1970.
class mill final : public Mill {
  troupe::result<Tick> Work(const Tick& x) override {
    std::this_thread::sleep_for(std::chrono::milliseconds{x.bytes()});
    metrics().count("executed_total");
    if (now().time_since_epoch() > std::chrono::milliseconds{x.count()})
      metrics().count("expired_total");
    return x;
  }
};

int read_ticks(const std::vector<std::string>& words) {
  auto cluster = troupe::connection{words.at(2)};
  auto sources = Source::client{cluster};
  auto ticks = sources.Count(
    tick_of(words.at(3), std::stoll(words.at(4)), std::stoll(words.at(5))));
  auto last = std::int64_t{0};
  for (auto wanted = 0; std::cin >> wanted;) {
    auto end = std::string{};
    for (; wanted > 0 && end.empty(); --wanted) {
      const auto x = cluster.wait(ticks.next());
      if (!x || !*x)
        end = x ? " end" : " " + x.why().code;
      else if ((*x)->count() != ++last)
        end = " out of order";
    }
    std::cout << last << end << std::endl;
  }
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  const auto words = std::vector<std::string>{argv, argv + argc};
  if (words.size() == 6 && words[1] == "read")
    return read_ticks(words);
  auto notes = source_notes{};
  return troupe::app{"ticker"}
    .serve<source>(std::ref(notes))
    .serve<relay>()
    .serve<score>()
    .serve<mill>(troupe::own_thread)
    .run(argc, argv);
}
