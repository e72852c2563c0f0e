/// The events that the link to another node reports to the actor that owns all links.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/link/frame.hpp"
#include "cluster/model/peer.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::cluster {

/// Asks for a connection to the peer.
struct dial_request {
  association_id association;
  actors::lane lane = actors::lane::control;
  std::string where;
};

enum class link_news_kind : std::uint8_t {
  up,
  leaving, ///< The peer has announced that it will leave. The link is still up.
  lost,
  down,
};

[[nodiscard]] std::string_view to_string(link_news_kind x);

/// Returns true if the link is up after this report.
[[nodiscard]] constexpr bool is_up(link_news_kind x) {
  return x == link_news_kind::up || x == link_news_kind::leaving;
}

struct link_change {
  link_news_kind kind = link_news_kind::up;
  peer_identity peer;
  /// None while the link is up. ec::unreachable means that the peer has left and has
  /// not started any call that it did not answer. After other errors, an unanswered
  /// call may have been executed.
  error why;
  duration silent_for{}; ///< With `lost`: the time since the peer was last heard.
};

} // namespace troupe::cluster
