// protoc-gen-troupe: writes, for each service in a .proto file, a base class to derive from
// and a typed client. Usage: protoc --plugin=protoc-gen-troupe --troupe_out=DIR hello.proto
//
// troupe_app also runs it as: protoc-gen-troupe --hidden-names warning|error WORD...

#include "apps/kit/flow_options.hpp"
#include "apps/kit/hidden_names.hpp"

#include <iostream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <string_view>

#include <google/protobuf/compiler/code_generator.h>
#include <google/protobuf/compiler/cpp/names.h>
#include <google/protobuf/compiler/plugin.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/printer.h>
#include <google/protobuf/io/zero_copy_stream.h>
#include <troupe/options.pb.h>

namespace troupe::apps {

namespace {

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

} // namespace

} // namespace troupe::apps

namespace {

using namespace google::protobuf;
using troupe::apps::cpp_name_of;
using troupe::apps::flow_option_of;

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos;
       at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

std::string stem_of(const FileDescriptor& file) {
  const auto& name = file.name();
  return name.substr(0, name.rfind('.'));
}

std::string class_of(const Descriptor& x) {
  return compiler::cpp::QualifiedClassName(&x);
}

std::string lacks_key(const Descriptor& request, const std::string& key) {
  return request.full_name() + " needs a field 'string " + key
         + "', because it is the key of the entity; it has the same number in all "
           "requests of the service";
}

bool is_idempotent(const MethodDescriptor& x) {
  const auto role = flow_option_of(x).role;
  return x.options().idempotency_level() != MethodOptions::IDEMPOTENCY_UNKNOWN
         || role == "result" || role == "status";
}

bool is_event_method(const MethodDescriptor& x) {
  return x.options().GetExtension(troupe::options::event);
}

/// The field with the key of an entity; empty if the service is none.
std::string entity_key_of(const ServiceDescriptor& x) {
  return x.options().GetExtension(troupe::options::entity);
}

/// Whether the provider of a stream replies once, and again after each change of its entity.
bool is_view(const MethodDescriptor& x) {
  return x.server_streaming() && !entity_key_of(*x.service()).empty();
}

/// The class template that a client returns.
std::string returned_by(const MethodDescriptor& x) {
  return x.server_streaming() ? "stream" : "result";
}

/// The number of the field `name` if it can be the key of an entity; else 0.
int key_number(const Descriptor& x, const std::string& name) {
  const auto* field = x.FindFieldByName(name);
  const auto is_text = field != nullptr && !field->is_repeated()
                       && field->type() == FieldDescriptor::TYPE_STRING;
  return is_text ? field->number() : 0;
}

/// Whether rules for calls can read the field.
bool has_readable_type(const FieldDescriptor& x) {
  const auto types = std::set{
    FieldDescriptor::TYPE_STRING, FieldDescriptor::TYPE_INT32,
    FieldDescriptor::TYPE_INT64, FieldDescriptor::TYPE_UINT32,
    FieldDescriptor::TYPE_BOOL};
  return !x.is_repeated() && types.contains(x.type());
}

/// Why troupe cannot route requests of the type `x`, or an empty text.
std::string problem_of(const Descriptor& x) {
  for (int i = 0; i < x.field_count(); ++i)
    if (const auto& field = *x.field(i);
        field.options().GetExtension(troupe::options::routable)
        && !has_readable_type(field))
      return field.full_name()
             + ": only a single string, int32, int64, uint32 or bool can be routable";
  return {};
}

/// Why troupe cannot serve `x`, or an empty text.
std::string problem_of(const ServiceDescriptor& x) {
  const auto key = entity_key_of(x);
  // Members of the generated class and of its base. Other members may be hidden.
  const auto taken
    = std::set<std::string>{"client",  "methods",  "node",     "after", "log",
                            "metrics", "settings", "attached", "later", "publish"};
  if (auto problem = troupe::apps::problem_with_names(x); !problem.empty())
    return problem;
  auto events = std::set<std::string>{};
  for (int i = 0; i < x.method_count(); ++i) {
    const auto& method = *x.method(i);
    const auto where = method.full_name() + ": ";
    if (
      is_event_method(method) && !events.insert(method.input_type()->full_name()).second)
      return where + "another method of the service receives this event already";
    if (method.client_streaming())
      return where
             + "client and two-way streams are not supported; remove 'stream' before "
               "the request, and make one call for each message";
    if (method.server_streaming() && is_event_method(method))
      return where + "nobody reads the reply to an event; remove 'stream'";
    if (taken.contains(method.name()))
      return where + "the generated class uses this name; rename the method";
    if (auto problem = problem_of(*method.input_type()); !problem.empty())
      return problem;
    if (const auto problem = troupe::apps::problem_with_options(method); !problem.empty())
      return where + problem;
    if (key.empty())
      continue;
    const auto number = key_number(*method.input_type(), key);
    if (number == 0 || number != key_number(*x.method(0)->input_type(), key))
      return where + lacks_key(*method.input_type(), key);
  }
  return {};
}

bool has_flows(const FileDescriptor& x) {
  for (int i = 0; i < x.service_count(); ++i)
    for (int j = 0; j < x.service(i)->method_count(); ++j)
      if (!flow_option_of(*x.service(i)->method(j)).role.empty())
        return true;
  return false;
}

/// Declares the member that the app overrides. troupe implements the other methods of a flow.
void write_virtual(const MethodDescriptor& x, io::Printer& out) {
  const auto role = flow_option_of(x).role;
  if (role.empty()) {
    out.Print(
      "  virtual ::troupe::$kind$<$reply$>\n"
      "  $method$(const $request$& request) = 0;\n",
      "kind", is_view(x) ? "result" : returned_by(x), "reply", class_of(*x.output_type()),
      "method", cpp_name_of(x), "request", class_of(*x.input_type()));
  } else if (role == "start") {
    const auto* type = troupe::apps::result_type_of(x);
    out.Print(
      "  virtual ::troupe::result<$value$>\n"
      "  $method$(::troupe::flow& flow, const $request$& request) = 0;\n",
      "value", type == nullptr ? "void" : class_of(*type), "method", cpp_name_of(x),
      "request", class_of(*x.input_type()));
  }
}

/// The expression that makes the `detail::method` of `x`.
std::string description_of(const MethodDescriptor& x) {
  const auto option = flow_option_of(x);
  const auto begin = '"' + x.name() + (is_idempotent(x) ? "\", true, " : "\", false, ");
  const auto member = '&' + cpp_name_of(*x.service()) + "::" + cpp_name_of(x);
  const auto* end = is_event_method(x) ? ", true)" : ")";
  if (option.role.empty())
    return "::troupe::detail::describe(" + begin + member + end;
  auto details
    = "::troupe::detail::flow_role::" + option.role + ", \"" + option.flow + '"';
  if (option.role == "start")
    details += ", ::troupe::detail::flow_function(" + member + ")";
  return "::troupe::detail::describe_for_flow(" + begin + class_of(*x.input_type())
         + "::default_instance(), " + class_of(*x.output_type())
         + "::default_instance(), {" + details + "}" + end;
}

void write_header(const ServiceDescriptor& x, io::Printer& out) {
  out.Print(
    "\n/// Provides $full$: derive from it, and hand the class to troupe::app.\n"
    "class $name$ : public ::troupe::$base$ {\n"
    "public:\n",
    "full", x.full_name(), "name", cpp_name_of(x), "base",
    entity_key_of(x).empty() ? "service" : "detail::entity_base");
  for (int i = 0; i < x.method_count(); ++i)
    write_virtual(*x.method(i), out);
  out.Print(
    "\n"
    "  /// Calls $full$ from another service.\n"
    "  class client final : public ::troupe::client {\n"
    "  public:\n"
    "    using ::troupe::client::client;\n",
    "full", x.full_name());
  for (int i = 0; i < x.method_count(); ++i)
    out.Print(
      "    [[nodiscard]] ::troupe::$kind$<$reply$> $method$(\n"
      "      const $request$& request,\n"
      "      const ::troupe::call_options& options = {});\n",
      "kind", returned_by(*x.method(i)), "reply", class_of(*x.method(i)->output_type()),
      "method", cpp_name_of(*x.method(i)), "request",
      class_of(*x.method(i)->input_type()));
  if (!entity_key_of(x).empty())
    out.Print(
      "    /// A page of the keys of all stored entities, in no order (troupe/page.hpp).\n"
      "    [[nodiscard]] ::troupe::result<::troupe::page<std::string>> keys(\n"
      "      std::string_view cursor = {}, std::size_t count_max = ::troupe::usual_page_size,\n"
      "      const ::troupe::call_options& options = {}) {\n"
      "      return ::troupe::client::list_keys(methods(), cursor, count_max, options);\n"
      "    }\n");
  out.Print("  };\n"
            "\n"
            "  [[nodiscard]] static const ::troupe::detail::method_table& methods();\n"
            "};\n");
}

void write_source(const ServiceDescriptor& x, io::Printer& out) {
  out.Print(
    "\nconst ::troupe::detail::method_table& $name$::methods() {\n"
    "  static const auto result = ::troupe::detail::method_table{\n"
    "    \"$full$\",\n"
    "    {",
    "name", cpp_name_of(x), "full", x.full_name());
  for (int i = 0; i < x.method_count(); ++i)
    out.Print(
      "$comma$\n      $view$($description$)", "comma", i > 0 ? "," : "", "view",
      is_view(*x.method(i)) ? "::troupe::detail::as_view" : "", "description",
      description_of(*x.method(i)));
  const auto key = entity_key_of(x);
  out.Print(
    "}$key$};\n  return result;\n}\n", "key", key.empty() ? "" : ", \"" + key + "\"");
  for (int i = 0; i < x.method_count(); ++i)
    out.Print(
      "\n::troupe::$kind$<$reply$> $name$::client::$method$(\n"
      "  const $request$& request, const ::troupe::call_options& options) {\n"
      "  return ::troupe::client::$how$<$reply$>(methods(), $index$, request, options);\n"
      "}\n",
      "kind", returned_by(*x.method(i)), "how",
      x.method(i)->server_streaming() ? "open" : "call", "reply",
      class_of(*x.method(i)->output_type()), "name", cpp_name_of(x), "method",
      cpp_name_of(*x.method(i)), "request", class_of(*x.method(i)->input_type()), "index",
      std::to_string(i));
}

class generator final : public compiler::CodeGenerator {
public:
  [[nodiscard]] uint64_t GetSupportedFeatures() const override {
    return FEATURE_PROTO3_OPTIONAL;
  }

  bool Generate(
    const FileDescriptor* file, const std::string& /*parameter*/,
    compiler::GeneratorContext* context, std::string* why) const override {
    for (int i = 0; i < file->service_count(); ++i)
      if (*why = problem_of(*file->service(i)); !why->empty())
        return false;
    const auto stem = stem_of(*file);
    write(
      *file, *context, stem + ".troupe.h",
      "#pragma once\n\n#include \"" + stem + ".pb.h\"\n\n#include <troupe/app.hpp>\n"
        + (has_flows(*file) ? "#include <troupe/flow.hpp>\n" : ""),
      write_header);
    // The header takes seconds to compile, and messages alone do not need it.
    write(
      *file, *context, stem + ".troupe.cc",
      file->service_count() == 0 ? "" : "#include \"" + stem + ".troupe.h\"\n",
      write_source);
    return true;
  }

private:
  static void write(
    const FileDescriptor& file, compiler::GeneratorContext& context,
    const std::string& name, const std::string& includes,
    void (*each)(const ServiceDescriptor&, io::Printer&)) {
    const auto stream = std::unique_ptr<io::ZeroCopyOutputStream>{context.Open(name)};
    auto out = io::Printer{stream.get(), '$'};
    const auto space = replaced(file.package(), ".", "::");
    out.PrintRaw("// Generated by protoc-gen-troupe from " + file.name() + ".\n");
    out.PrintRaw(includes);
    if (!space.empty())
      out.PrintRaw("\nnamespace " + space + " {\n");
    for (int i = 0; i < file.service_count(); ++i)
      each(*file.service(i), out);
    if (!space.empty())
      out.PrintRaw("\n} // namespace " + space + "\n");
  }
};

} // namespace

int main(int argc, char** argv) {
  if (argc > 2 && std::string{argv[1]} == "--hidden-names") {
    const auto severity = std::string{argv[2]};
    const auto count
      = troupe::apps::report_hidden_names(severity, {argv + 3, argv + argc}, std::cerr);
    return count > 0 && severity == "error" ? 1 : 0;
  }
  const auto made = generator{};
  return compiler::PluginMain(argc, argv, &made);
}
