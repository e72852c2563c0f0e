#include "router/sql/protocol/known_passwords.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace troupe::sql {

namespace {

constexpr std::size_t password_users_max = 10'000;

// An account may have two passwords, and the node may reach its servers from two addresses.
constexpr std::size_t passwords_of_user_max = 4;

constexpr std::size_t guessers_max = 10'000;
constexpr auto free_guesses = 10;
constexpr auto guess_cost = duration{std::chrono::seconds{1}};

} // namespace

std::span<const known_password>
known_passwords::of(const std::string& user, const std::string& stamp) {
  const auto found = users_.find(user);
  if (found == users_.end())
    return {};
  if (found->second.stamp == stamp)
    return found->second.passwords;
  users_.erase(found);
  return {};
}

void known_passwords::add(
  const std::string& user, const std::string& stamp, known_password x) {
  if (of(user, stamp).empty() && users_.size() >= password_users_max)
    users_.erase(users_.begin()); // Its next login is a full one.
  auto& known = users_[user];
  known.stamp = stamp;
  std::erase_if(known.passwords, [&x](const auto& each) { return each.key == x.key; });
  if (known.passwords.size() >= passwords_of_user_max)
    known.passwords.erase(known.passwords.begin());
  known.passwords.push_back(std::move(x));
}

bool known_passwords::may_guess(
  const std::string& user, const std::string& address, time_point now) const {
  const auto found = guesses_.find({user, address});
  return found == guesses_.end()
         || found->second <= now + (free_guesses - 1) * guess_cost;
}

void known_passwords::guessed_wrong(
  const std::string& user, const std::string& address, time_point now) {
  if (guesses_.size() >= guessers_max) {
    std::erase_if(guesses_, [now](const auto& each) { return each.second <= now; });
    if (
      guesses_.size()
      >= guessers_max / 2) // Checks of one user still wait for each other.
      guesses_.clear();
  }
  auto& until = guesses_[{user, address}];
  until = std::max(until, now) + guess_cost;
}

} // namespace troupe::sql
