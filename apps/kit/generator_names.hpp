/// The names that generated classes have in C++ for those of a .proto file.
#pragma once

#include <sstream>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::apps {

/// Whether `name` is a keyword of C++, or a macro in most programs.
[[nodiscard]] inline bool is_reserved(const std::string& name) {
  constexpr auto words = std::string_view{
    " alignas alignof and and_eq asm auto bitand bitor bool break case catch char char8_t"
    " char16_t char32_t class co_await co_return co_yield compl concept const const_cast"
    " consteval constexpr constinit continue decltype default delete do double dynamic_cast"
    " else enum explicit export extern false float for friend goto if inline int long mutable"
    " namespace new noexcept not not_eq nullptr operator or or_eq private protected public"
    " register reinterpret_cast requires return short signed sizeof static static_assert"
    " static_cast struct switch template this thread_local throw true try typedef typeid"
    " typename union unsigned using virtual void volatile wchar_t while xor xor_eq"
    " EOF NULL assert errno offsetof "};
  return words.find(' ' + name + ' ') != std::string_view::npos;
}

/// As Protobuf does for fields, `delete` becomes `delete_`. Its name in calls stays.
template <class MethodOrService>
[[nodiscard]] std::string cpp_name_of(const MethodOrService& x) {
  return is_reserved(x.name()) ? x.name() + '_' : x.name();
}

/// Why the names of `x` cannot be those of a class and its methods, or an empty text.
[[nodiscard]] inline std::string
problem_with_names(const google::protobuf::ServiceDescriptor& x) {
  auto package = std::istringstream{x.file()->package()};
  for (auto part = std::string{}; std::getline(package, part, '.');)
    if (is_reserved(part))
      return x.full_name() + ": C++ has no namespace '" + part + "'; rename the package";
  if (x.name() == "client" || x.name() == "methods")
    return x.full_name() + ": the generated class uses this name; rename the service";
  for (int i = 0; i < x.method_count(); ++i) {
    const auto& method = *x.method(i);
    const auto name = cpp_name_of(method);
    if (
      name == cpp_name_of(x)
      || (name != method.name() && x.FindMethodByName(name) != nullptr))
      return method.full_name() + ": its name in C++ is " + name
             + ", which is taken; rename the method";
  }
  return {};
}

} // namespace troupe::apps
