/// Serves static files for the load balancer. A `worker` (a background thread) does all that may
/// wait for the disk. A file is read in pieces, and no faster than its client takes them.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/proxy/worker_io.hpp"
#include "router/front/routes/route_walk.hpp"
#include "router/http/exchange.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// A file lookup and the file that it opens. The event loop must not use it while the worker does.
class served_file : public noncopyable {
public:
  enum class outcome : std::uint8_t {
    nothing,
    file,
    index,       ///< The file is the index of a folder.
    lacks_slash, ///< `path` names a folder, but has no trailing slash.
    no_index,    ///< A folder without an index file.
    forbidden,   ///< The node may not read it.
    no_room,     ///< The node has no descriptors left.
  };

  // What to look for:
  std::vector<file_candidate> candidates;
  std::vector<std::string> indexes; ///< Such as "index.html".
  bool has_variants = false;        ///< Look for FILE.br and FILE.gz.
  bool accepts_br = false;
  bool accepts_gzip = false;

  // What `search` has found:
  outcome found = outcome::nothing;
  std::string path;        ///< The path in its URL.
  std::string name;        ///< On the disk, without the ending of `coding`.
  std::string_view coding; ///< "br", "gzip", or empty.
  bool varies = false;     ///< The response needs Vary: Accept-Encoding.
  std::uint64_t bytes = 0;
  wall_point changed{};
  std::string piece; ///< After `search`, all of a small file.

  ~served_file();

  // Both block. `search` fills in the results above; `read` puts a range into `piece`.
  // After a read error `piece` is empty, and at the end of the file it is shorter than `count`.
  void search();
  void read(std::uint64_t first, std::size_t count);

private:
  enum class entry : std::uint8_t { none, file, folder };

  [[nodiscard]] entry open(const std::string& file);
  [[nodiscard]] outcome look_at(const file_candidate& x);
  void choose_variant();

  int descriptor_ = -1;
  outcome failure_ = outcome::nothing;
};

/// Answers one request with a file that was found.
class file_exchange final : public http_exchange {
public:
  /// @pre the references outlive it.
  file_exchange(
    front::worker& worker, downstream& client, std::shared_ptr<served_file> file)
      : worker_{worker}, client_{client}, file_{std::move(file)} {}

  /// Begins the response. May end the exchange, so call it last. `route`, if not null, may override
  /// the Content-Type.
  void start(const request_head& head, const front::route* route);

  void receive(std::string_view, bool) override {}
  [[nodiscard]] bool wants_body() const override { return false; }
  void output_moved() override { read_on(); }

private:
  // These may destroy the exchange, so each call is the last action.
  void read_on();
  void take_piece();

  front::worker& worker_;
  downstream& client_;
  std::shared_ptr<served_file> file_;
  std::shared_ptr<bool> life_ = std::make_shared<bool>();
  std::uint64_t next_ = 0; // Where the next piece begins.
  std::uint64_t left_ = 0; // Bytes to send.
  bool reading_ = false;
};

/// Fails with ec::invalid_config if this process runs as root and `allows_root` is false.
[[nodiscard]] error check_front_user(bool allows_root);

} // namespace troupe::router::front
