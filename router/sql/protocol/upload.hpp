/// Buffers the input of a MySQL client, and finds the end of a command or file that is streamed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

/// A queue of the bytes that the SQL proxy has received from a client and not yet consumed.
class input {
public:
  void add(std::string_view bytes) { bytes_ += bytes; }
  [[nodiscard]] std::string_view view() const {
    return std::string_view{bytes_}.substr(taken_);
  }

  /// Removes bytes from the beginning.
  void take(std::size_t count) {
    taken_ += count;
    if (taken_ == bytes_.size()) {
      std::string{}.swap(bytes_); // An idle client holds no buffer.
      taken_ = 0;
    } else if (taken_ > bytes_.size() / 2) { // So each byte is moved at most once.
      bytes_.erase(0, taken_);
      taken_ = 0;
    }
  }

private:
  std::string bytes_;
  std::size_t taken_ = 0;
};

/// Follows packets whose content passes unread: a large command, or a file.
class upload {
public:
  enum class ending : std::uint8_t {
    short_packet, ///< A command ends with the first packet that is not full.
    empty_packet, ///< A file ends with an empty packet.
  };

  /// Starts an upload; then call `take` until `ended`. `first` is the first packet's sequence id.
  void begin(ending how, std::uint8_t first) { *this = upload{how, first}; }

  /// Returns how many of the bytes belong to the upload, and appends them to `out`. The
  /// packets are numbered anew, because a client that compresses counts otherwise.
  [[nodiscard]] std::size_t take(std::string_view bytes, std::string& out);

  [[nodiscard]] bool ended() const { return ended_; }

  /// The number of the last packet.
  [[nodiscard]] std::uint8_t last_number() const { return last_number_; }

  upload() = default;

private:
  upload(ending how, std::uint8_t first)
      : how_{how}, ended_{false}, last_number_{static_cast<std::uint8_t>(first - 1)} {}

  ending how_ = ending::short_packet;
  bool ended_ = true;
  std::string header_;
  std::size_t rest_ = 0; // The missing bytes of the current packet.
  bool is_last_ = false; // The current packet is the last one.
  std::uint8_t last_number_ = 0;
};

} // namespace troupe::sql
