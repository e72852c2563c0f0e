/// The compressed form of the MySQL protocol, which clients can ask for at their login.
///
/// `[u24 length LE][u8 number][u24 length before][zlib]` has any part of the usual packets.
/// A length before of 0 means that they are not compressed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

class compressor {
public:
  /// Takes input of the client.
  void add(std::string_view bytes) { input_ += bytes; }

  /// Appends the content of the next frame. Returns false if none is complete, or if it is
  /// malformed.
  [[nodiscard]] bool unpack(std::string& out);
  [[nodiscard]] bool is_malformed() const { return malformed_; }

  /// Input that is not unpacked yet.
  [[nodiscard]] std::size_t held_bytes() const { return input_.size(); }

  /// Returns the frames for output.
  [[nodiscard]] std::string pack(std::string_view bytes);

private:
  std::string input_;
  std::uint8_t number_ = 0; // The number of the last frame, in either direction.
  bool malformed_ = false;
};

} // namespace troupe::sql
