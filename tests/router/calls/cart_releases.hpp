/// Releases of one service, as their providers announce them, for the tests of deploys.
#pragma once

#include "router/balance/target_group.hpp"
#include "router/calls/description_wire.hpp"
#include "router/calls/provider_registration.hpp"
#include "router/rules/choice_table.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace troupe::router::deploy_test {

class cart_release {
public:
  /// The arguments add to the methods, the messages `Item` and `Wrap`, and the enum.
  explicit cart_release(
    const std::string& methods = {}, const std::string& item = {},
    const std::string& wrap = {}, const std::string& colours = {}) {
    namespace protobuf = google::protobuf;
    const auto text
      = "syntax = 'proto3'; package shop; service Cart { rpc Add(Item) returns (Item); "
        + methods + "} message Item { string user = 1; Wrap wrap = 2; " + item
        + "} message Wrap { repeated Colour colours = 1; Wrap inner = 2; " + wrap
        + "} enum Colour { NONE = 0; RED = 1; " + colours + "}";
    auto bytes
      = protobuf::io::ArrayInputStream{text.data(), static_cast<int>(text.size())};
    auto words = protobuf::io::Tokenizer{&bytes, nullptr};
    auto set = protobuf::FileDescriptorSet{};
    set.add_file()->set_name("cart.proto");
    REQUIRE(protobuf::compiler::Parser{}.Parse(&words, set.mutable_file(0)));
    description = service_description::read("shop.Cart", set.SerializeAsString()).value();
    definition_ = with_description({}, &description->service());
    definition_.methods.front().handle(
      {}, responder{[this](const expected<std::string>& x) { files = *x; }});
    for (auto i = 0; i < description->service().method_count(); ++i)
      definition_.methods.push_back(
        {description->service().method(i)->name(), false, {}});
  }

  [[nodiscard]] registry::provider_entry
  entry(const std::string& service = "shop.Cart", std::int64_t started_s = 0) const {
    auto result = provider_entry_of(definition_, {});
    result.service = registry::parse_service_name(service).value();
    result.started = registry::wall_time{std::chrono::seconds{started_s}};
    return result;
  }

  [[nodiscard]] route_provider
  provider(std::string name, std::int64_t started_s = 0) const {
    return {
      .name = name,
      .who = {.node = std::move(name), .host = {}, .service = {}, .tags = {}},
      .load = std::make_shared<target_load>(
        std::make_shared<target_group>(balance_config{}, health_config{}), ramp{}),
      .entry
      = std::make_shared<const registry::provider_entry>(entry("shop.Cart", started_s))};
  }

  /// Returns an `Item` in Protobuf.
  [[nodiscard]] std::string item(const std::string& json) const {
    return description->request_from_json(*description->find("Add").value(), json)
      .value();
  }

  std::shared_ptr<const service_description> description;
  std::string files; ///< The answer to `describe_method`.

private:
  service_definition definition_;
};

struct two_releases {
  cart_release former;
  cart_release next{
    "rpc Coupon(Item) returns (Item);", "int32 gifts = 3;", "string card = 3;",
    "BLUE = 2;"};
};

[[nodiscard]] inline std::shared_ptr<const choice_table> cart_routes(route_info x) {
  if (x.service.empty())
    x.service = "shop.Cart";
  x.retries = std::make_shared<retry_budget>(retry_budget_config{.per_second = 100});
  return std::make_shared<const choice_table>(std::move(x));
}

} // namespace troupe::router::deploy_test
