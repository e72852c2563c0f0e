/// A sub-command of a program, for example `mall sale --buyers 64`. troupe's own commands
/// are described in the same way.
///
/// A command is data. Each flag names a variable, whose value is the flag's default:
///
///     auto sale = sale_options{};
///     auto command = apps::app_command{
///       .name = "sale",
///       .about = "sell out the mall, and check the books",
///       .flags = {{"--buyers", "N", "buyers at the same time", &sale.buyer_count},
///                 {"--seconds", "N", "length of the sale", &sale.length_seconds}},
///       .run = [&] { return run_sale(sale); }};
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/error.hpp"

#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace troupe::apps {

/// Receives the value of a flag. Values are written as in the config file: `20 s`,
/// `4 MiB`, `127.0.0.1:7400`. A `bool` becomes true when its flag is given. A vector of
/// strings collects the values of a flag that is given several times.
class flag_target {
public:
  template <class T>
  flag_target(T* into)
      : read_{[into](const std::string& text) { return read_into(text, *into); }},
        default_{default_of(*into)}, is_switch_{std::is_same_v<T, bool>},
        repeats_{std::is_same_v<T, std::vector<std::string>>} {}

  /// `read` receives the text after the flag, or "true" for a switch without a value.
  flag_target(
    std::function<error(const std::string&)> read, bool is_switch = false,
    bool repeats = false)
      : read_{std::move(read)}, is_switch_{is_switch}, repeats_{repeats} {}

  [[nodiscard]] error read(const std::string& text) const { return read_(text); }
  [[nodiscard]] const std::string& default_text() const { return default_; }
  [[nodiscard]] bool is_switch() const { return is_switch_; } ///< Takes no value.
  [[nodiscard]] bool repeats() const { return repeats_; } ///< May be given many times.

private:
  template <class T>
  static error read_into(const std::string& text, T& into) {
    return read_value(text, into);
  }
  template <class T>
  static error read_into(const std::string& text, std::optional<T>& into) {
    auto value = T{};
    auto failure = read_value(text, value);
    if (!failure)
      into = std::move(value);
    return failure;
  }
  static error read_into(const std::string& text, std::vector<std::string>& into) {
    into.push_back(text);
    return {};
  }

  template <class T>
  static std::string default_of(const T& x) {
    return print_value(x);
  }
  template <class T>
  static std::string default_of(const std::optional<T>&) {
    return {}; // The flag's `about` must say what happens without the flag.
  }

  std::function<error(const std::string&)> read_;
  std::string default_;
  bool is_switch_ = false;
  bool repeats_ = false;
};

struct app_flag {
  std::string name;    ///< "--buyers" or "-c,--config"; an argument has no dashes.
  std::string value;   ///< The value's name in the help: "N". Empty for a `bool`.
  std::string about;   ///< One line without a full stop. Help appends the default.
  flag_target into;    ///< Its variable must stay valid until `run` has returned.
  bool hidden = false; ///< Whether help omits the flag.
  std::string group = "Options"; ///< The heading under which help lists the flag.
};

struct app_command {
  std::string name;  ///< Unique in the program.
  std::string about; ///< One line for the help.
  std::vector<app_flag> flags{};

  /// Runs in the main thread after all flags were read. Returns the exit code. An error
  /// is printed; the exit code is then 2 for ec::invalid_argument and ec::invalid_config,
  /// and `failure_code` for all other errors.
  std::function<expected<int>()> run{};
  int failure_code = 1;

  std::string details{}; ///< Whole sentences with line breaks, at the end of the help.
  std::vector<app_command> commands{}; ///< Sub-commands. `run` is optional then.
};

} // namespace troupe::apps
