#include "cluster/link/copies.hpp"

#include <fmt/format.h>

namespace troupe::cluster {

namespace {

std::string copy_sentence(const peer_identity& who, copy_sign sign) {
  const auto* what = sign == copy_sign::ended        ? "has ended"
                     : sign == copy_sign::used_twice ? "was started twice"
                                                     : "is a clone";
  return fmt::format(
    "incarnation {} of {} {}; ", who.incarnation.value(), who.name.value(), what);
}

} // namespace

error refuse_copy(const peer_identity& who, copy_sign sign, const std::string& detail) {
  return fail(ec::stale_incarnation, copy_sentence(who, sign) + detail);
}

std::optional<copy_sign> copy_sign_in(const error& why, const peer_identity& self) {
  if (why != ec::stale_incarnation)
    return std::nullopt;
  for (const auto sign :
       {copy_sign::ended, copy_sign::used_twice, copy_sign::still_lives})
    if (sentence_of(why).find(copy_sentence(self, sign)) != std::string::npos)
      return sign;
  return std::nullopt;
}

} // namespace troupe::cluster
