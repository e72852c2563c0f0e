#include "router/front/proxy/logins_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/os/read_text.hpp"
#include "router/front/routes/passwords.hpp"

#include <chrono>
#include <utility>

namespace troupe::router::front {

namespace {

constexpr auto login_life = std::chrono::seconds{5};
constexpr auto login_wait_max = std::chrono::seconds{5};
constexpr std::size_t logins_max = 4'096; // That are remembered, and that wait.

// A name has no colon, and a path no zero.
std::string key_of_login(const std::string& file, const basic_login& x) {
  return file + '\0' + x.user + ':' + x.password;
}

} // namespace

bool logins::knows(const std::string& file, const basic_login& x) const {
  return clock_.now() < find_or(passed_, key_of_login(file, x), time_point::min());
}

bool logins::check(
  const std::string& file, const basic_login& x, std::weak_ptr<void> owner,
  std::function<void(unsigned)> done) {
  if (waiter_count_ >= logins_max)
    return false;
  ++waiter_count_;
  const auto key = key_of_login(file, x);
  auto& equals = waiting_[key];
  equals.push_back({std::move(owner), std::move(done)});
  if (equals.size() > 1)
    return true;
  const auto status = std::make_shared<unsigned>(503);
  worker_.run(
    life_,
    [file, x, status, until = std::chrono::steady_clock::now() + login_wait_max] {
      if (std::chrono::steady_clock::now() > until)
        return;
      const auto text = actors::read_regular_file("the passwords", file);
      *status = !text ? 500 : has_password(*text, x) ? 0 : 401;
    },
    [this, key, status] { checked(key, *status); });
  return true;
}

void logins::checked(const std::string& key, unsigned status) {
  if (passed_.size() >= logins_max)
    passed_.clear();
  if (status == 0)
    passed_[key] = clock_.now() + login_life;
  const auto equals = waiting_.extract(key);
  waiter_count_ -= equals.mapped().size();
  for (const auto& x : equals.mapped())
    if (!x.owner.expired())
      x.done(status);
}

} // namespace troupe::router::front
