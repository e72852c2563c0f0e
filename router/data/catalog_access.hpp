/// Reads and changes the catalog, the cluster's replicated settings, from an actor or rpc handler.
///
///     catalog_access{in, in.deadline}.get("rules", or_fail(to, [to](const auto& entry) { ... }));
///
/// The object may be a temporary. Callbacks run in the calling actor.
#pragma once

#include "actors/parts/rpc.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

/// The outcome of a put or a delete.
struct catalog_written {
  /// Empty on success. A conflict is ec::wrong_state, and a refusal is ec::invalid_argument.
  error why;
  /// Empty if no valid reply has come. The write may have been executed then.
  std::optional<storage::catalog_status> status{};
  /// On success: the entry's new version, or 0 if the reply is that to a resent write.
  std::uint64_t version = 0;
};

/// Returns a compare-and-swap: a put that needs the entry to have `version`; 0 means absent.
[[nodiscard]] storage::catalog_put
put_at_version(std::string key, std::string value, std::uint64_t version);

class catalog_access {
public:
  using entries = std::vector<storage::catalog_entry>;
  using write_callback = std::function<void(const catalog_written&)>;
  /// Returns the new value of an entry, or an error that ends the update.
  using change = std::function<expected<std::string>(const storage::catalog_entry&)>;

  /// `timeout` is per request. If `client` is null, requests fail with `unready`, if given.
  template <class Self>
  catalog_access(
    Self* self, const data_client_actor& client, duration timeout, error unready = {})
      : read_{[self, client](data_read_request x, const rows_answered& done) {
          ask_data(self, client, std::move(x), done);
        }},
        write_{[self, client](data_write_request x, const rows_answered& done) {
          ask_data(self, client, std::move(x), done);
        }},
        timeout_{timeout}, unready_{client ? error{} : std::move(unready)} {}

  /// Uses the node's data client. While there is none, requests fail at once with `unready`.
  catalog_access(
    const parts::rpc_context& in, duration timeout, error unready = parts::not_joined());

  /// Returns a copy whose reads any replica answers, also without a majority.
  [[nodiscard]] catalog_access from_any_replica() const;

  /// Returns a copy whose writes wait for a majority, whatever `storage.ack` is.
  [[nodiscard]] catalog_access with_quorum() const;

  /// Sends one get, list or history command.
  void read(
    const storage::catalog_command& x,
    parts::receiver<storage::catalog_reply> done) const;

  /// Reads one entry. A missing entry has the version 0 and an empty key and value.
  void get(std::string key, parts::receiver<storage::catalog_entry> done) const;

  /// Reads all entries whose keys begin with `prefix`, in order. Each page is a read of its own.
  void list(std::string prefix, parts::receiver<entries> done) const;

  /// Sends one put or delete. To delete an entry that does not exist is no error.
  /// @pre the key begins with `kind`, a key prefix that is registered in entry_kinds.hpp.
  void write(
    declared_entry kind, const storage::catalog_command& x, write_callback done) const;

  /// Gets an entry, and puts `edit(entry)` by compare-and-swap. After a conflict it begins again,
  /// for at most `attempts` in all. Then `done` gets the conflict. A missing entry is as in `get`.
  void update(
    declared_entry kind, const std::string& key, int attempts, const change& edit,
    const write_callback& done) const;

private:
  void list_rest(
    const storage::catalog_list& page, entries found,
    parts::receiver<entries> done) const;

  std::function<void(data_read_request, const rows_answered&)> read_;
  std::function<void(data_write_request, const rows_answered&)> write_;
  duration timeout_;
  error unready_;
  bool from_any_replica_ = false;
  bool with_quorum_ = false;
};

/// Returns a callback that passes a value to `then`, or answers the rpc with the error.
template <class Query, class Then>
[[nodiscard]] auto or_fail(const parts::answer<Query>& to, Then then) {
  return [to, then = std::move(then)](auto x) -> void {
    if (x)
      then(std::move(*x));
    else
      to.fail(x.error());
  };
}

} // namespace troupe::router
