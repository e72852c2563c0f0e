/// The events that a link (the connection to one peer process) reports to the owner of all links.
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

/// Asks to open one of the link's two connections (lanes): control or bulk.
struct dial_request {
  association_id association; ///< Identifies this pair of connections.
  actors::lane lane = actors::lane::control;
  std::string where; ///< The peer's "host:port".
};

enum class link_news_kind : std::uint8_t {
  up,
  leaving, ///< The peer has announced that it will leave. The link is still up.
  lost,    ///< The connections broke, but the link may come up again.
  down,    ///< The peer's actors count as gone: it died, left, restarted or stayed away.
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
