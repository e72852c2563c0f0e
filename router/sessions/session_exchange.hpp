/// Executes one REST operation on a stored web session, as asynchronous reads and writes of the
/// sharded store. No change can revive an ended session. A change with a precondition (If-Match) is
/// one conditional write.
#pragma once

#include "router/data/messages.hpp"
#include "router/sessions/http_session.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

/// How an exchange reaches the shards and the client.
struct session_exchange_environment {
  using answered = std::function<void(const expected<data_reply>&)>;

  std::function<void(data_read_request, answered)> read;
  std::function<void(data_write_request, answered)> write;
  std::function<std::uint64_t()> wall_ms;        ///< Returns the Unix time.
  std::function<void(session_response)> respond; ///< Called once.
};

class session_exchange : public std::enable_shared_from_this<session_exchange> {
public:
  session_exchange(session_operation operation, session_exchange_environment in)
      : operation_{std::move(operation)}, in_{std::move(in)} {}

  /// Starts the operation. A `shared_ptr` must own the object, which lives until it has responded.
  void begin();

private:
  using rows = std::vector<std::optional<storage::row>>;
  using next = std::function<void()>;

  void read_session();
  void read_attribute();
  void open_session();
  void create_session();
  /// Deletes a hash that is no session, and begins again.
  void clear_key();
  void renew_session();
  void change_attribute();
  void replace_attribute(const storage::row& present);
  void add_attribute();
  void remove_attribute();

  // One step each, in the slot of the session.
  // If its request fails, a step responds with the error and does not continue.
  using on_reply = std::function<void(const data_reply&)>;
  [[nodiscard]] session_exchange_environment::answered unless_failed(on_reply then);
  void read(data_read_request x, on_reply then);
  template <class What>
  void write(What what, on_reply then);

  /// Reads rows as they are stored.
  void fetch(
    storage::space space, std::vector<std::string> keys,
    std::function<void(const rows&)> then);

  /// Reads the times, the version and the attribute of the operation, and then continues. Calls
  /// `none` if there is no such session.
  void find(const next& then, const next& none);
  void find(const next& then);

  /// Executes a Redis command that returns an integer.
  void run(
    const std::vector<std::string>& words,
    std::function<void(std::int64_t count, std::uint64_t version)> then);

  /// Tells web servers with cached copies that the session has changed.
  void change_version(const next& then);

  void begin_again();
  void fail(const error& why) { in_.respond(response_for(why)); }
  [[nodiscard]] std::string part_of(std::string_view field) const;

  session_operation operation_;
  session_exchange_environment in_;
  unsigned attempts_ = 0;

  // What `find` has read.
  std::optional<storage::row> owner_; ///< The row of the key.
  storage::row times_row_;
  troupe_session::times times_;
  std::optional<storage::row> version_row_;
  std::optional<storage::row> attribute_row_;
};

} // namespace troupe::router
