#include "router/redis/databases/shard_client.hpp"

#include "router/redis/protocol/reply.hpp"

namespace troupe::router::redis {

error error_in_reply(const std::string& reply) {
  if (!reply.starts_with('-'))
    return {};
  return fail(ec::app_failed, reply.substr(1, reply.find('\r') - 1));
}

std::string redis_error_of(const error& why) {
  switch (code_of(why)) {
    case ec::app_failed:
      return sentence_of(why);
    case ec::unreachable:
      return "CLUSTERDOWN NOQUORUM " + sentence_of(why);
    case ec::busy:
      return "TRYAGAIN " + sentence_of(why);
    case ec::deadline_exceeded:
      return "UNKNOWN " + sentence_of(why);
    default:
      return "ERR " + sentence_of(why);
  }
}

std::string no_right_to_all_keys() {
  return error_reply("NOPERM this user has no permissions to write all keys");
}

} // namespace troupe::router::redis
