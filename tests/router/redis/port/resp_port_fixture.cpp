#include "tests/router/redis/port/resp_port_fixture.hpp"

#include <utility>

namespace troupe::router::test {

using namespace troupe::router::redis;

namespace {

constexpr auto shard_here = shard_id{1};
constexpr auto shard_elsewhere = shard_id{2};

data_node node_called(std::string name, std::string resp) {
  return {node_name{std::move(name)},
          incarnation{1},
          {"", std::move(resp), ""},
          true,
          {},
          true};
}

} // namespace

resp_port_fixture::resp_port_fixture(
  const resp_port_settings& settings, std::size_t loop_count,
  database_directory* databases)
    : loops{loop_count + 1, loop_count} {
  publish(self, other);
  auto more_loops = std::vector<actors::event_loop*>{};
  for (std::size_t i = 1; i < loop_count; ++i)
    more_loops.push_back(&loops.of_data(i));
  auto opened = resp_port::open(
    {"127.0.0.1", 0}, settings,
    {.loop = &loops.of_node(),
     .more_loops = more_loops,
     .clock = &clock,
     .locator = &locator,
     .sessions = &sessions,
     .metrics = &metrics,
     .forward_to = [this](forward x) { forward_to(std::move(x)); },
     .log = {},
     .version = "0.0.0",
     .seed = 1,
     .databases = databases});
  REQUIRE(opened);
  listening = std::move(*opened);
}

resp_port_fixture::~resp_port_fixture() {
  listening.reset();
  locator.clear();
  caf::anon_send_exit(replica, caf::exit_reason::user_shutdown);
  replica = nullptr;
}

void resp_port_fixture::publish(
  std::optional<node_id> here_master, std::optional<node_id> there_master) {
  auto next = std::make_shared<data_snapshot>();
  next->version = ++version_;
  next->self = self;
  next->local.emplace(shard_here, replica);
  auto slots = storage::slot_map{
    {{{slot{0}, slot{8'191}}, shard_here},
     {{slot{8'192}, slot{16'383}}, shard_elsewhere}}};
  auto shards = std::map<shard_id, shard_route>{
    {shard_here, {epoch{version_}, here_master, {self, other}}},
    {shard_elsewhere, {epoch{version_}, there_master, {self, other}}}};
  auto nodes = std::map<node_id, data_node>{
    {self, node_called("n1", "127.0.0.1:7501")},
    {other, node_called("n2", "127.0.0.1:7502")}};
  next->map = std::make_shared<data_map>(
    version_, std::move(slots), std::move(shards), std::move(nodes));
  locator.publish(std::move(next));
  for (std::size_t i = 0; i < loops.data_count(); ++i)
    loops.of_data(i).run_and_settle([] {}); // Behind the function that takes the map.
}

void resp_port_fixture::forward_to(forward x) {
  {
    auto lock = std::lock_guard{mutex_};
    forwards_.push_back(x.requests.size());
    forwarding_loops_.insert(actors::event_loop::current());
  }
  auto answers = std::vector<storage::data_answer>{};
  for (auto& request : x.requests)
    if (auto answer = there->answer(request))
      answers.push_back(std::move(*answer));
  if (!answers.empty())
    x.to->take(x.shard, std::move(answers));
}

double resp_port_fixture::metrics_of(std::string_view name) const {
  for (const auto& family : metrics.snapshot())
    if (family.name == name) {
      const auto& value = family.samples.front().value;
      const auto* count = std::get_if<std::uint64_t>(&value);
      return count != nullptr ? static_cast<double>(*count) : std::get<double>(value);
    }
  FAIL("no such metric");
  return 0;
}

std::size_t resp_port_fixture::forwarding_loop_count() const {
  auto lock = std::lock_guard{mutex_};
  return forwarding_loops_.size();
}

std::vector<std::size_t> resp_port_fixture::forwards() const {
  auto lock = std::lock_guard{mutex_};
  return forwards_;
}

} // namespace troupe::router::test
