/// The compressed MySQL protocol, which a client of the SQL proxy can request at login. A frame is
/// `[u24 length LE][u8 sequence number][u24 original length][zlib]`, and carries any part of the
/// usual packets. An original length of 0 means that the content is not compressed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

class compressor {
public:
  /// Buffers bytes from the client. Then call `unpack` until it returns false.
  void add(std::string_view bytes) { input_ += bytes; }

  /// Appends the next frame's content to `out`. Returns false if it is incomplete or malformed.
  [[nodiscard]] bool unpack(std::string& out);
  [[nodiscard]] bool is_malformed() const { return malformed_; }

  /// Input that is not unpacked yet.
  [[nodiscard]] std::size_t held_bytes() const { return input_.size(); }

  /// Compresses `bytes` into frames for the client.
  [[nodiscard]] std::string pack(std::string_view bytes);

private:
  std::string input_;
  std::uint8_t number_ = 0; // The number of the last frame, in either direction.
  bool malformed_ = false;
};

} // namespace troupe::sql
