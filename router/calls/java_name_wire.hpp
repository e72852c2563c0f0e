/// Tags a provider (service instance) with its Java interface name, which Apache Dubbo clients use.
#pragma once

#include <string>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

namespace troupe::router {

/// A provider has this tag if `java_package` gives its service another name.
inline constexpr auto java_name_tag = "troupe.java_name";

/// Sets `java_name_tag` in the map `to`. Erases the tag if it is not needed, or `service` is null.
template <class Tags>
void add_java_name(const google::protobuf::ServiceDescriptor* service, Tags& to) {
  to.erase(java_name_tag);
  if (service == nullptr)
    return;
  const auto& package = service->file()->options().java_package();
  if (!package.empty() && package != service->file()->package())
    to[java_name_tag] = package + '.' + service->name();
}

/// This overload is for a service that the program was compiled with.
template <class Tags>
void add_java_name(const std::string& service, Tags& to) {
  add_java_name(
    google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(service), to);
}

} // namespace troupe::router
