/// The config structs of all parts (modules) of a node: one value of each type.
///
/// A part defines its own struct and reads it by its type, so that a new part needs no
/// member in a common struct. Copies are independent. Not thread-safe.
#pragma once

#include <any>
#include <map>
#include <typeindex>

namespace troupe {

class config_set {
public:
  /// Returns the struct of type `Config`, which starts with its default values.
  template <class Config>
  [[nodiscard]] Config& of() {
    auto& value = values_[typeid(Config)];
    if (!value.has_value())
      value = Config{};
    return *std::any_cast<Config>(&value);
  }

  template <class Config>
  [[nodiscard]] const Config& of() const {
    static const auto defaults = Config{};
    const auto found = values_.find(typeid(Config));
    return found == values_.end() ? defaults : *std::any_cast<Config>(&found->second);
  }

private:
  std::map<std::type_index, std::any> values_;
};

} // namespace troupe
