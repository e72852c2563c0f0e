#include "actors/os/read_text.hpp"
#include "router/grpc/protocol/standard.pb.h"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/grpc/providers/forwarding_wire.hpp"
#include "router/grpc/providers/spec_wire.hpp"
#include "tests/support/source_path.hpp"

#include <chrono>
#include <map>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::grpc;

namespace {

using namespace std::chrono_literals;

actors::client_identity provider_named(const std::string& name) {
  return {{}, name, actors::rights_list::parse("* provide=shop.*")->of(name)};
}

TEST_CASE("wanted_servers: a lease belongs to its key until it ends") {
  auto x = wanted_servers{"n1", {.leases_max = 1}, {{"127.0.0.1:9"}}};
  const auto t0 = time_point{};
  const auto ann = provider_named("ann");
  CHECK(code_of(x.lease({{"localhost:9"}, true}, t0).error()) == ec::already_exists);
  CHECK(
    code_of(x.lease({{"10.0.0.1:5"}, false, {{}, "ann"}}, t0).error())
    == ec::unauthorized);
  CHECK(code_of(x.lease({{"192.0.2.1:5"}, false, ann}, t0).error()) == ec::unauthorized);
  CHECK(*x.lease({{"10.0.0.1:5"}, false, ann}, t0) == "10.0.0.1:5");
  CHECK(x.all().at("10.0.0.1:5")->permitted == std::vector<std::string>{"shop.*"});
  CHECK(
    code_of(x.lease({{"10.0.0.1:5"}, true, provider_named("bob")}, t0).error())
    == ec::already_exists);
  CHECK(code_of(x.lease({{"10.0.0.1:6"}, false, ann}, t0).error()) == ec::busy);
  CHECK(*x.lease({{"10.0.0.1:5"}, false, ann}, t0 + 5s) == "10.0.0.1:5");
  x.tick(t0 + 14s);
  CHECK_FALSE(x.has_changed());
  x.tick(t0 + 15s);
  CHECK(x.all().size() == 1);
  CHECK(x.all().contains("n1:9"));
}

TEST_CASE("wanted_servers: two nodes adopt each shared server") {
  auto servers = std::vector<server_spec>{};
  for (auto i = 1; i <= 100; ++i)
    servers.push_back({"10.0.0.1:" + std::to_string(i)});
  const auto nodes = std::set<std::string>{"n1", "n2", "n3", "n4", "n5"};
  auto adopters = std::map<std::string, int>{};
  for (const auto& node : nodes) {
    auto x = wanted_servers{node, {}, {}};
    x.share("catalog", servers);
    x.adopters_are(nodes);
    CHECK(x.all().size() > 20);
    for (const auto& each : x.all())
      ++adopters[each.first];
  }
  for (const auto& x : servers)
    CHECK(adopters[x.address] == 2);
}

TEST_CASE(
  "wanted_servers: a server that no operator has added reaches only its own services") {
  auto x = wanted_servers{"n1", {}, {}};
  x.adopters_are({"n1"});
  x.share("dubbo", {{.address = "a:1", .services = {"shop.Cart"}}});
  CHECK(x.all().at("a:1")->reach == std::vector<std::string>{"shop.Cart"});
}

TEST_CASE("server list: the stored form stays readable, and has equal descriptors once") {
  const auto all = std::vector<server_spec>{
    {.address = "a:1", .tags = {"k=\"ü\""}, .weight = 0, .descriptors = "x"},
    {.address = "b:1", .descriptors = "x"}};
  const auto stored = *actors::read_text(
    "the sample", troupe::test::source_path("tests/data/provider-servers.txt"));
  CHECK(*parse_server_list(stored) == all);
  CHECK("#by ann\n" + server_list_text(all) == stored);
  CHECK(
    sentence_of(parse_server_list(stored + server_list_text(all)).error())
    == "line 4: a:1 is listed twice");
}

TEST_CASE("reflection_dialogue: a server that withholds a file does not keep it going") {
  auto file = google::protobuf::FileDescriptorProto{};
  file.set_name("a.proto");
  file.set_package("a");
  file.add_service()->set_name("A");
  file.add_dependency("b.proto");
  auto reply = v1::GrpcReflectionReply{};
  reply.mutable_files()->add_file(file.SerializeAsString());
  auto x = reflection_dialogue{{"a.A"}};
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  CHECK(x.request().value().ends_with("b.proto"));
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  CHECK_FALSE(x.request());
  CHECK(x.result().problem.find("b.proto is missing") != std::string::npos);
}

TEST_CASE(
  "reflection_dialogue: a Java name is found, and a plain interface is left out") {
  auto x = reflection_dialogue{{"com.acme.Prices", "com.acme.Till"}};
  auto reply = v1::GrpcReflectionReply{};
  reply.mutable_failure();
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  for (const auto* name : {"bank.Till", "till.Till", "till.Unwanted"})
    reply.mutable_services()->add_service()->set_name(name);
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  for (const std::string package : {"bank", "till"}) {
    CHECK(x.request().value().ends_with(package + ".Till"));
    auto file = google::protobuf::FileDescriptorProto{};
    file.set_name(package + ".proto");
    file.set_package(package);
    file.mutable_options()->set_java_package(package == "till" ? "com.acme" : "org.bank");
    file.add_service()->set_name("Till");
    reply.mutable_files()->add_file(file.SerializeAsString());
    CHECK_FALSE(x.take(reply.SerializeAsString()));
  }
  CHECK_FALSE(x.request());
  const auto found = x.result();
  REQUIRE(found.usable.size() == 1);
  CHECK(found.usable[0]->service().full_name() == "till.Till");
  CHECK(found.problem.ends_with("there is no service com.acme.Prices to provide"));
}

TEST_CASE(
  "reflection_dialogue: an entity without its option does not become a plain service") {
  auto reply = v1::GrpcReflectionReply{};
  reply.mutable_services()->add_service()->set_name("A");
  reply.mutable_services()->add_service()->set_name(std::string{entity_code_service});
  auto x = reflection_dialogue{{}};
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  auto file = google::protobuf::FileDescriptorProto{};
  file.set_name("a.proto");
  file.add_service()->set_name("A");
  reply.mutable_files()->add_file(file.SerializeAsString());
  CHECK_FALSE(x.take(reply.SerializeAsString()));
  CHECK(x.result().usable.empty());
  CHECK(x.result().problem.starts_with("it runs entities"));
}

TEST_CASE("grpc_fields_of: marks of entities and keys of troupe reach no server") {
  auto x = invocation{};
  x.attachments = {{"caller", "ann"}, {"entity sender", "1"}, {"k", "troupe-key:a"}};
  CHECK(fields_of(x) == "caller: ann\r\n");
  x.metadata = "a: 1\r\n";
  CHECK(fields_of(x) == "a: 1\r\ncaller: ann\r\n");
}

TEST_CASE("grpc_fields_of: an attachment cannot become another field") {
  auto x = invocation{};
  x.from = "shop.Cart";
  x.attachments = {
    {"Lane", "a\r\nb: ü"},
    {"Grpc-Timeout", "1n"},
    {"a b", "1"},
    {"k-bin", "?"},
    {"l-bin", "AA"}};
  CHECK(
    fields_of(x) == "troupe-from: shop.Cart\r\nlane: a%0D%0Ab: %C3%BC\r\nl-bin: AA\r\n");
}

} // namespace

} // namespace troupe::router
