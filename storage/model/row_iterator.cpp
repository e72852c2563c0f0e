#include "storage/model/row_iterator.hpp"

#include "storage/model/evaluator.hpp"

#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// Begins a scan for each step.
class rescanning_iterator final : public row_iterator {
public:
  explicit rescanning_iterator(const row_view& rows) : rows_{&rows} {}

  bool seek(slot_space in, std::string_view from, std::string_view end) override {
    in_ = in;
    end_ = end;
    return go_to(std::string{from});
  }
  bool next() override { return go_to(key_ + '\0'); }

  [[nodiscard]] std::string_view key() const override { return key_; }
  [[nodiscard]] row value(bool with_bytes) const override {
    return {
      value_.type, value_.version, value_.expire_at_ms,
      with_bytes ? value_.bytes : std::string{}};
  }

private:
  bool go_to(const std::string& from) {
    auto found = false;
    rows_->scan(in_, from, [&](std::string_view at, const row& x) {
      found = end_.empty() || at < end_;
      if (found) {
        key_ = at;
        value_ = x;
      }
      return false;
    });
    return found;
  }

  const row_view* rows_;
  slot_space in_;
  std::string end_;
  std::string key_;
  row value_;
};

} // namespace

std::unique_ptr<row_iterator> row_view::iterate() const {
  return std::make_unique<rescanning_iterator>(*this);
}

std::string key_behind(std::string_view prefix) {
  auto result = std::string{prefix.substr(0, prefix.find_last_not_of('\xff') + 1)};
  if (!result.empty())
    result.back() = static_cast<char>(static_cast<unsigned char>(result.back()) + 1);
  return result;
}

} // namespace troupe::storage
