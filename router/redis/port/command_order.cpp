#include "router/redis/port/command_order.hpp"

#include <initializer_list>

namespace troupe::router::redis {

namespace {

using order_classes = std::array<order_class, static_cast<std::size_t>(command_id_end)>;

order_classes classify_commands() {
  auto result = order_classes{};
  for (std::size_t i = 0; i < result.size(); ++i)
    result[i]
      = is_read(static_cast<command_id>(i)) ? order_class::read : order_class::write;
  const auto put = [&](order_class what, std::initializer_list<std::string_view> names) {
    for (const auto name : names)
      if (const auto* spec = find_command(name); spec != nullptr && is_write(spec->id))
        result.at(static_cast<std::size_t>(spec->id)) = what;
  };
  put(
    order_class::load, {"expire", "expireat", "hmset", "hset", "pexpire", "pexpireat",
                        "psetex", "restore", "set", "setex"});
  put(
    order_class::take,
    {"bitfield", "eval", "evalsha", "getdel", "getex", "getset", "lmove", "lmpop", "lpop",
     "rpop", "rpoplpush", "sort", "spop", "xautoclaim", "xclaim", "xreadgroup", "zmpop",
     "zpopmax", "zpopmin"});
  return result;
}

} // namespace

std::string_view to_string(overlap_mode x) {
  return x == overlap_mode::nothing ? "nothing"
         : x == overlap_mode::loads ? "loads"
                                    : "all";
}

order_class order_class_of(const data_command& x) {
  static const auto classes = classify_commands();
  const auto result = classes[static_cast<std::size_t>(x.spec->id)];
  if (result != order_class::load)
    return result;
  if (x.has(data_flag::reply_old))
    return order_class::take;
  const auto is_conditional = x.has(data_flag::if_absent) || x.has(data_flag::if_present)
                              || x.has(data_flag::if_later)
                              || x.has(data_flag::if_earlier);
  return is_conditional ? order_class::write : order_class::load;
}

bool command_order::must_wait(order_class what, slot in, overlap_mode mode) const {
  if (mode == overlap_mode::all)
    return false;
  const auto overlaps_its_like
    = what == order_class::read
      || (what == order_class::load && mode == overlap_mode::loads);
  for (std::size_t i = 0; i < all_.size(); ++i) {
    const auto& x = all_[i];
    if (
      x.count > 0 && (x.is_mixed || x.in != in)
      && !(overlaps_its_like && i == static_cast<std::size_t>(what)))
      return true;
  }
  return false;
}

} // namespace troupe::router::redis
