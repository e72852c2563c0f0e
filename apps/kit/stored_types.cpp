#include "apps/kit/stored_types.hpp"

#include "router/actors/types/type_check.hpp"
#include "router/actors/types/type_record.hpp"
#include "router/calls/method_options_wire.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/stored_type.hpp>

namespace troupe::apps {

namespace {

/// Hears the declarations of this thread for as long as it lives.
class type_collector final : public detail::type_listener {
public:
  explicit type_collector(router::service_runtime& runtime) : runtime_{runtime} {
    detail::listener_of_types = this;
  }
  type_collector(const type_collector&) = delete;
  type_collector& operator=(const type_collector&) = delete;
  ~type_collector() { detail::listener_of_types = nullptr; }

  void declared(
    detail::stored_in where, const std::string& name,
    const google::protobuf::Message& type) override {
    runtime_.hold(); // The constructor may go on to use a table.
    if (where == detail::stored_in::table)
      tables_.emplace(name, type.GetDescriptor());
    else if (where == detail::stored_in::rows)
      own_.push_back({name, type.GetDescriptor()});
    else
      own_.push_back({std::nullopt, type.GetDescriptor()});
  }

  /// @param key_number 0 if the service is no entity.
  [[nodiscard]] std::vector<router::declared_types>
  types(const std::string& service, std::uint32_t key_number) const {
    auto result = std::vector<router::declared_types>{};
    if (key_number != 0)
      result.push_back(
        {router::entity_types_key(service),
         router::declare_types(roots_of(service), key_number)});
    for (const auto& [name, type] : tables_)
      result.push_back(
        {router::table_types_key(name), router::declare_types({{std::nullopt, type}})});
    return result;
  }

private:
  [[nodiscard]] std::vector<router::declared_root>
  roots_of(const std::string& entity) const {
    auto result = own_;
    if (
      const auto* found
      = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(entity))
      if (const auto* type = router::stored_flow_type(*found))
        result.push_back({std::string{router::flow_rows_name}, type});
    return result;
  }

  router::service_runtime& runtime_;
  std::vector<router::declared_root> own_;
  std::map<std::string, const google::protobuf::Descriptor*> tables_;
};

} // namespace

void check_stored_types(
  router::service_definition& service, const parts::locator& node,
  std::function<void()> create_sample) {
  const auto checks = node.get<std::shared_ptr<router::type_checks>>();
  checks->expect(to_string(service.name));
  service.make_methods
    = [checks, name = service.name, key_number = service.entity_field,
       make = std::move(service.make_methods),
       sample = std::move(create_sample)](router::service_runtime& runtime) {
        auto collector = type_collector{runtime};
        auto methods = std::vector<router::method_definition>{};
        try {
          methods = make(runtime);
        } catch (...) {
          checks->dismiss(to_string(name)); // The host ends, and logs why.
          throw;
        }
        if (sample)
          sample();
        auto all = collector.types(name.interface_name, key_number);
        if (all.empty()) {
          checks->dismiss(to_string(name));
        } else {
          runtime.hold();
          checks->check(runtime, to_string(name), std::move(all));
        }
        return methods;
      };
}

} // namespace troupe::apps
