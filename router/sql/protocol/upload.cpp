#include "router/sql/protocol/upload.hpp"

#include "router/sql/protocol/packet.hpp"

#include <algorithm>

namespace troupe::sql {

std::size_t upload::take(std::string_view bytes, std::string& out) {
  auto taken = std::size_t{0};
  while (!ended_ && taken < bytes.size()) {
    if (rest_ == 0) {
      header_ += bytes[taken++];
      if (header_.size() < sql_header_bytes)
        continue;
      rest_ = payload_bytes(header_);
      header_.back() = static_cast<char>(++last_number_);
      out += header_;
      is_last_ = how_ == ending::short_packet ? rest_ < sql_payload_max : rest_ == 0;
      header_.clear();
    } else {
      const auto count = std::min(rest_, bytes.size() - taken);
      out += bytes.substr(taken, count);
      taken += count;
      rest_ -= count;
    }
    ended_ = is_last_ && rest_ == 0;
  }
  return taken;
}

} // namespace troupe::sql
