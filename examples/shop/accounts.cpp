// The accounts of customers. Only a bcrypt hash of each password is stored.
#include "shop.troupe.h"
#include "shop_services.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <stdexcept>
#include <string>

#include <crypt.h>

namespace shop {

namespace {

using troupe::result;

constexpr auto name_bytes_max = std::size_t{40};
constexpr auto password_bytes_min = std::size_t{8};
constexpr auto password_bytes_max = std::size_t{72}; // bcrypt ignores the rest.

result<void> check(const Login& x) {
  const auto& name = x.name();
  const auto is_control = [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; };
  if (name.empty() || name.size() > name_bytes_max)
    return wrong("a name has 1 to 40 bytes");
  if (std::ranges::any_of(name, is_control) || name.front() == ' ' || name.back() == ' ')
    return wrong("a name has no control characters, and no blanks around it");
  if (
    x.password().size() < password_bytes_min || x.password().size() > password_bytes_max
    || x.password().find('\0') != std::string::npos)
    return wrong("a password has 8 to 72 bytes");
  return {};
}

/// `setting` has the cost and the salt. A hash begins with its own setting.
std::string hash_of(const std::string& password, const std::string& setting) {
  const auto memory = std::make_unique<crypt_data>();
  const auto* hash
    = crypt_rn(password.c_str(), setting.c_str(), memory.get(), sizeof(crypt_data));
  if (hash == nullptr)
    throw std::runtime_error{"libcrypt cannot hash a password"};
  return hash;
}

/// Takes the same time wherever the texts differ.
bool is_same_hash(const std::string& a, const std::string& b) {
  auto difference = a.size() == b.size() ? 0 : 1;
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    difference |= a[i] ^ b[i];
  return difference == 0;
}

bool opens(const Login& x, const Account& account) {
  return is_same_hash(
    hash_of(x.password(), account.password_hash()), account.password_hash());
}

Customer customer_of(const Login& x, const Account& account) {
  auto customer = Customer{};
  customer.set_id(account.id());
  customer.set_name(x.name());
  return customer;
}

class accounts final : public Accounts {
public:
  accounts() {
    if (cost_ < 4 || cost_ > 16)
      throw std::invalid_argument{"the setting password_cost must be from 4 to 16"};
  }

private:
  result<Customer> SignUp(const Login& x) override {
    co_await check(x);
    for (;;) {
      const auto found = co_await accounts_.get(x.name());
      if (found && !opens(x, found->value))
        co_return troupe::fail("name_taken", "somebody else has this name");
      if (found)
        co_return customer_of(x, found->value);
      auto account = Account{};
      account.set_id(random_text(16, "0123456789abcdef"));
      account.set_password_hash(hash_of(x.password(), new_setting()));
      const auto is_first = co_await accounts_.put(x.name(), account, troupe::if_absent);
      if (is_first)
        co_return customer_of(x, account);
    }
  }

  result<Customer> LogIn(const Login& x) override {
    co_await check(x);
    const auto found = co_await accounts_.get(x.name());
    if (!found || !opens(x, found->value))
      co_return troupe::fail("wrong_password", "the name or the password is wrong");
    co_return customer_of(x, found->value);
  }

  // Ids and salts must be unique, but are no secrets.
  [[nodiscard]] std::string random_text(std::size_t size, std::string_view digits) const {
    auto text = std::string(size, ' ');
    for (auto& c : text)
      c = digits[random(std::size_t{0}, digits.size() - 1)];
    return text;
  }

  [[nodiscard]] std::string new_setting() const {
    auto salt = std::array<char, 16>{};
    for (auto& c : salt)
      c = static_cast<char>(random(0, 255));
    auto setting = std::array<char, CRYPT_GENSALT_OUTPUT_SIZE>{};
    const auto* made = crypt_gensalt_rn(
      "$2b$", cost_, salt.data(), salt.size(), setting.data(), setting.size());
    if (made == nullptr)
      throw std::runtime_error{"libcrypt has no bcrypt"};
    return made;
  }

  // Each step doubles the time of a login, and of each guess at a stolen hash.
  unsigned cost_ = settings().get("password_cost", 10U);
  troupe::table<Account> accounts_{*this, "shop.account"};
};

} // namespace

// A hash takes so long that it would delay other services.
void serve_accounts(troupe::app& to) { to.serve<accounts>(troupe::own_thread); }

} // namespace shop
