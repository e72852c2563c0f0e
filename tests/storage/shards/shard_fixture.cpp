#include "tests/storage/shards/shard_fixture.hpp"

#include "storage/store/directory.hpp"

#include <algorithm>

#include <caf/actor_cast.hpp>

namespace troupe::storage::test {

namespace {

replica_listener::behavior_type
make_news_log(replica_listener::pointer, std::vector<replica_status>* log) {
  return {[log](const replica_news& x) { log->push_back(x.status); }};
}

note_sender::behavior_type
make_post_office(note_sender::pointer, shard_fixture* nodes, std::uint64_t from) {
  return {
    [nodes, from](const cluster::post& x) { nodes->carry(from, x); },
    [](const cluster::pin_link&) {},
  };
}

} // namespace

shard_fixture::shard_fixture(
  std::uint64_t replica_count, const node_log_config& log, const replica_limits& given)
    : log_config{log}, limits{given} {
  register_codecs(codecs);
  for (std::uint64_t i = 1; i <= replica_count; ++i) {
    auto& x = nodes[i];
    x.number = i;
    REQUIRE(!x.disk.make_directory("node"));
    REQUIRE(!create_replica(
      x.disk, open_log(x.disk, log_config), "node", node_number(i), replica_number(i),
      founding_of(replica_count)));
    start(i);
  }
}

shard_fixture::~shard_fixture() {
  for (auto& [number, x] : nodes) {
    x.actors.clear();
    x.replica = replica_actor{};
    x.copies = copy_source_actor{};
    x.fetcher = copy_fetcher_actor{};
  }
}

void shard_fixture::start(std::uint64_t number) {
  auto& x = nodes.at(number);
  x.incarnation = x.incarnation.next();
  x.ended = error{};
  auto log = open_log(x.disk, log_config);
  const auto open = [this, &x](const std::string& directory, store_number which) {
    return open_store(x, directory, which);
  };
  auto opened = open_replica(x.disk, log, "node", replica_number(number), open);
  REQUIRE(opened);
  auto flusher = spawn_on(x, make_flusher, &context);
  auto environment = replica_environment{};
  environment.context = &context;
  environment.commands = &commands;
  environment.links = spawn_on(x, make_post_office, this, number);
  x.copies = spawn_on(
    x, make_copy_source, copy_source_environment{&context, &x.disk, environment.links});
  x.fetcher = spawn_on(
    x, make_copy_fetcher,
    copy_fetcher_environment{
      &context, &x.disk, environment.links, open,
      [this, &x](const std::string& path) -> expected<position> {
        const auto found = copies.read(x.disk, path);
        return found ? expected<position>{(*found)->clone()->load()->at} : found.error();
      },
      std::uint64_t{1} << 20},
    random_source{number});
  environment.copies = x.copies;
  environment.fetcher = x.fetcher;
  environment.directory = replica_directory("node", replica_number(number));
  const auto maker = spawn_on(x, make_segment_maker, &context);
  environment.log_writer = spawn_on(
    x, make_log_writer,
    log_writer_environment{&context, &x.disk, "node", std::move(log), maker},
    log_writer_config{});
  environment.applier = spawn_on(x, make_applier, &context, flusher, applier_config{});
  environment.listener = spawn_on(x, make_news_log, &x.news);
  auto config = replica_config{};
  config.who = replica_number(number);
  config.incarnation = x.incarnation;
  config.seed = 100 * number + x.incarnation.value();
  if (adjust)
    adjust(environment, config);
  x.replica = spawn_on(x, make_replica, environment, limits, config, std::move(*opened));
  system.settle();
}

void shard_fixture::join(std::uint64_t number) {
  auto& x = nodes[number];
  x.number = number;
  REQUIRE(!x.disk.make_directory("node"));
  REQUIRE(!create_replica(
    x.disk, open_log(x.disk, log_config), "node", node_number(number),
    replica_number(number), std::nullopt));
  start(number);
}

void shard_fixture::want(
  const std::vector<std::uint64_t>& numbers, std::uint64_t version) {
  auto wanted = wanted_members{{}, version};
  for (auto x : numbers)
    wanted.members.push_back({replica_id{x}, node_number(x), member_role::voter});
  for (const auto& [number, x] : nodes)
    if (x.replica)
      caf::anon_send(x.replica, wanted);
}

void shard_fixture::kill(std::uint64_t number) {
  auto& x = nodes.at(number);
  for (const auto& actor : x.actors)
    caf::anon_send_exit(actor, caf::exit_reason::kill);
  system.settle();
  x.actors.clear();
  x.replica = replica_actor{};
  x.copies = copy_source_actor{};
  x.fetcher = copy_fetcher_actor{};
  x.rows->crash();
}

expected<std::shared_ptr<store>>
shard_fixture::open_store(node& of, const std::string& directory, store_number number) {
  if (number != of.rows_number) {
    const auto copy = copies.read(of.disk, store_path(directory, number));
    if (!copy)
      return copy.error();
    of.rows = (*copy)->clone();
    of.rows_number = number;
  }
  of.rows->copy_with([this, &of, directory](const auto& from, const std::string& name) {
    return copies.write(of.disk, directory + "/" + name, from);
  });
  return of.rows;
}

void shard_fixture::carry(std::uint64_t from, const cluster::post& x) {
  ++posts;
  auto to = std::ranges::find_if(
    nodes, [&](const auto& entry) { return node_number(entry.first) == x.peer; });
  // Messages to a node that is down or cut off are lost.
  if (to == nodes.end() || !to->second.replica || cut.contains({from, to->first}))
    return;
  const auto& sender = nodes.at(from);
  auto identity = cluster::peer_identity{
    node_number(from), node_name{"n" + std::to_string(from)}, sender.incarnation};
  auto bytes = codecs.encode(x.content);
  REQUIRE(bytes);
  auto content = codecs.decode(bytes->type, bytes->payload);
  REQUIRE(content);
  deliver(to->second, x.name, identity, *content);
}

void shard_fixture::deliver(
  const node& to, const std::string& name, const cluster::peer_identity& from,
  const caf::message& content) {
  if (name == copy_source_name) {
    caf::anon_send(to.copies, from, content.get_as<copy_query>(0));
  } else if (name == copy_fetcher_name) {
    caf::anon_send(to.fetcher, from, content.get_as<copy_answer>(0));
  } else {
    CHECK(name == "shard/1");
    if (content.match_elements<shipment>())
      caf::anon_send(to.replica, from, content.get_as<shipment>(0));
    else
      caf::anon_send(to.replica, from, content.get_as<message>(0));
  }
}

replica_status shard_fixture::status(std::uint64_t number) {
  auto answer
    = system.self()->request(nodes.at(number).replica, caf::infinite, atom::status_v);
  system.settle();
  auto result = replica_status{};
  answer.receive(
    [&](const replica_status& x) { result = x; },
    [](const error& why) { FAIL(render(why)); });
  return result;
}

std::uint64_t shard_fixture::elect() {
  for (auto step = 0; step < 100; ++step) {
    for (const auto& [number, x] : nodes) {
      if (x.replica && status(number).announced)
        return number;
    }
    system.advance(100ms);
  }
  FAIL("nobody was elected");
  return 0;
}

std::shared_ptr<test_sink>
shard_fixture::ask(std::uint64_t number, std::vector<data_request> what) {
  auto sink = std::make_shared<test_sink>();
  caf::anon_send(nodes.at(number).replica, local_requests{std::move(what), sink});
  system.settle();
  return sink;
}

data_answer shard_fixture::answer_to(std::uint64_t number, data_request what) {
  auto id = what.id;
  auto sink = ask(number, {std::move(what)});
  REQUIRE(sink->find(id) != nullptr);
  return *sink->find(id);
}

} // namespace troupe::storage::test
