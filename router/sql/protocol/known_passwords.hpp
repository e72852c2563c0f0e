/// What a node remembers of the logins at MySQL servers: the passwords that a server has
/// accepted, and who has tried wrong ones. All of it is in memory only.
#pragma once

#include "actors/base/time.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace troupe::sql {

struct known_password {
  std::string key{};                     ///< As in `credentials`.
  std::optional<std::string> password{}; ///< The same.
  std::string host{};                    ///< Of the account that the server has chosen.
};

class known_passwords {
public:
  /// Forgets the user's passwords if `stamp` has changed. Valid until the next call.
  /// @param stamp as in `account`.
  [[nodiscard]] std::span<const known_password>
  of(const std::string& user, const std::string& stamp);

  void add(const std::string& user, const std::string& stamp, known_password x);

  /// Whether a password of this user from this address may be checked now. After 10 wrong
  /// ones, that is one each second.
  [[nodiscard]] bool
  may_guess(const std::string& user, const std::string& address, time_point now) const;

  void guessed_wrong(const std::string& user, const std::string& address, time_point now);

private:
  struct entry {
    std::string stamp;
    std::vector<known_password> passwords;
  };

  std::map<std::string, entry> users_;

  // By user and address: when all wrong passwords will be forgiven.
  std::map<std::pair<std::string, std::string>, time_point> guesses_;
};

} // namespace troupe::sql
