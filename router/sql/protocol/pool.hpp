/// The policy of the SQL proxy's connection pool for one server. Connections are only ids here.
/// An idle client leaves its connections here, and takes them back with its next command.
/// Another client gets them only when the server has no room for more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace troupe::sql {

class pool {
public:
  enum class advice : std::uint8_t {
    use,     ///< Take `choice::connection`.
    open,    ///< Open a new connection, and `add` it.
    replace, ///< Close `choice::connection`, and open a new one.
    wait,    ///< All connections are busy.
  };
  struct choice {
    advice what = advice::wait;
    std::uint64_t connection = 0;
    bool operator==(const choice&) const = default;
  };

  explicit pool(std::size_t connections_max) : max_{connections_max} {}

  /// Advises a client that has no connection.
  /// @param login connections of other logins cannot be used.
  /// @param has_database whether the client has a current database. If not, it cannot use a
  /// connection that has one, because no command deselects a database.
  [[nodiscard]] choice choose(std::string_view login, bool has_database) const;

  /// Registers a new connection as busy. `login` identifies its credentials.
  void add(std::uint64_t connection, std::string login);
  void remove(std::uint64_t connection);

  void busy(std::uint64_t connection); ///< Marks a connection as in use.

  /// Marks a connection as idle. `has_client`: its client is still connected. `is_precious`: it has
  /// state that this client may need, so other clients get it last.
  void idle(
    std::uint64_t connection, bool has_client, bool has_database,
    bool is_precious = false);

  /// Whether the connection executes something, or its client needs it.
  [[nodiscard]] bool is_busy(std::uint64_t connection) const;

  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Whether `choose` advises everybody to wait.
  [[nodiscard]] bool is_full() const { return idle_ == 0 && all_.size() >= max_; }

  /// Counts the connections that have a client.
  [[nodiscard]] std::size_t used() const { return used_; }

private:
  struct entry {
    std::string login;
    std::uint64_t idle_since = 0; ///< Counts the calls of `idle`; 0: busy.
    bool has_client = true;
    bool has_database = false;
  };

  void set_client(entry& x, bool has_client);

  std::size_t max_;
  std::unordered_map<std::uint64_t, entry> all_;
  std::uint64_t now_ = 0;
  std::size_t used_ = 0;
  std::size_t idle_ = 0;
};

} // namespace troupe::sql
