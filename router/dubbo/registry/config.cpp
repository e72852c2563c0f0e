#include "router/dubbo/registry/config.hpp"

#include "actors/base/text.hpp"
#include "router/grpc/providers/server_spec.hpp"
#include "router/rules/rule_names.hpp"

namespace troupe::dubbo {

const std::vector<config_key>& dubbo_config::keys() {
  using c = dubbo_config;
  constexpr auto key = config_section<c>{"dubbo"};
  static const auto result = std::vector{
    key(
      "root", &c::root,
      "The znode under which Dubbo applications register: their dubbo.registry.group."),
    key(
      "adopt", &c::adopt,
      "The services whose tri:// providers in the ZooKeeper tree get calls from troupe. * stands "
      "for any text. The servers need reflection. Set the same list on all nodes."),
    key(
      "idempotent", &c::idempotent,
      "Methods of these providers that may run twice, besides those that their .proto file "
      "marks: Get* or shop.Cart.Get."),
    key(
      "announce", &c::announce,
      "The services of troupe that this node offers to Dubbo's consumers, as tri:// with its "
      "HTTP port. * stands for any text."),
    key(
      "advertise", &c::advertise,
      "The address at which these consumers reach the HTTP port. Empty: http.listen, with "
      "the node's host in place of 0.0.0.0.")};
  return result;
}

error dubbo_config::validate() const {
  if (
    router::method_mistake(root) || has_substring(root, "*") || root.starts_with('.')
    || root == "services" || root == "zookeeper")
    return invalid_setting(
      "dubbo.root",
      "must be one name without a slash, and neither services nor zookeeper");
  for (const auto* list : {&adopt, &announce})
    for (const auto& x : *list)
      if (const auto wrong = router::service_mistake(x))
        return invalid_setting(
          list == &adopt ? "dubbo.adopt" : "dubbo.announce", "is wrong: " + *wrong);
  if (
    const auto why
    = router::grpc::check_spec({.address = "localhost:1", .idempotent = idempotent}))
    return invalid_setting("dubbo.idempotent", "is wrong: " + sentence_of(why));
  if (const auto why = router::grpc::check_spec({to_string(advertise)});
      why && !advertise.host.empty())
    return invalid_setting("dubbo.advertise", "is wrong: " + sentence_of(why));
  return {};
}

} // namespace troupe::dubbo
