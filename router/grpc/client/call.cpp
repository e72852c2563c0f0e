#include "router/grpc/client/call.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto response_field_bytes_max = std::size_t{48} << 10U;

/// Returns none unless the server says that the method has not run.
std::optional<ec> code_of_refusal(const status& x) {
  // With this status, the trailer has a code of the app.
  if (x.code == grpc_code::ok || x.code == grpc_code::failed_precondition)
    return std::nullopt;
  for (const auto code : {ec::busy, ec::stopping})
    if (x.troupe_code == to_string(code))
      return code;
  return std::nullopt;
}

} // namespace

void call::attach(carrier& to, std::int32_t stream, std::size_t message_bytes_max) {
  carrier_ = &to;
  stream_ = stream;
  reader_ = message_reader{message_bytes_max + extra_message_bytes, true};
}

std::size_t call::read_body(char* to, std::size_t size) {
  const auto count = body.copy(to, size, sent_);
  sent_ += count;
  has_left_ = has_left_ || count > 0;
  if (uploads && sent_ > body.size() / 2) { // So each byte is moved at most once.
    erased_ += sent_;
    body.substr(std::exchange(sent_, 0)).swap(body);
  }
  return count;
}

void call::upload(std::string_view bytes, bool is_last) {
  if (!is_open() || is_uploaded_)
    return;
  body += bytes;
  is_uploaded_ = is_last;
  carrier_->resume(stream_);
}

void call::upload_merged(std::string_view message, std::size_t bytes_max) {
  if (!is_open())
    return;
  const auto is_unsent
    = last_message_bytes_ > 0 && body.size() - sent_ >= last_message_bytes_;
  if (is_unsent && last_message_bytes_ + message.size() <= bytes_max) {
    const auto start = body.size() - last_message_bytes_;
    body += message;
    last_message_bytes_ += message.size();
    auto size = std::string{};
    append_big_endian(size, last_message_bytes_ - prefix_bytes, prefix_bytes - 1);
    body.replace(start + 1, size.size(), size);
    return;
  }
  append_grpc_message(message, body);
  last_message_bytes_ = prefix_bytes + message.size();
  carrier_->resume(stream_);
}

std::optional<std::string> call::take_head() {
  return std::exchange(has_new_head_, false) ? std::optional{ending_.head} : std::nullopt;
}

void call::take_field(std::string_view name, std::string_view value, bool is_trailer) {
  field_bytes_ += name.size() + value.size() + 32;
  if (field_bytes_ > response_field_bytes_max)
    return refuse_response(fail(ec::too_large, "its metadata has more than 48 KiB"));
  has_status_ = has_status_ || name == "grpc-status";
  if (name == ":status")
    http_status_ = take_number<unsigned>(value).value_or(http_status_);
  else if (name == "content-type")
    is_grpc_ = value.starts_with("application/grpc");
  else
    ending_.take(name, value, is_trailer);
}

void call::take_data(std::string_view bytes) {
  if (!is_grpc_) // The error page of a proxy, or of a web server.
    return answered();
  if (streams) {
    input_ += bytes;
    return;
  }
  has_new_head_ = false;
  carrier_->consumed(stream_, bytes.size());
  if (!reply_) {
    auto message = reader_.next(bytes);
    if (!message) {
      refuse_response(message.error());
      result_->has_large_reply = message.error() == ec::too_large;
      return;
    }
    reply_ = std::move(*message);
  }
  if (!bytes.empty())
    refuse_response(
      fail(ec::malformed, "it has several messages, but the method returns no stream"));
}

void call::answered() {
  if (!has_status_)
    ending_.status = {
      code_of_http(http_status_),
      fmt::format(
        "the server has answered HTTP {} without a status of gRPC", http_status_)};
  // Errors are logged, and a server may quote a token. Its client gets the text from `ending_`.
  auto status = ending_.status;
  if (has_status_ && status.code != grpc_code::ok && !credentials_in(fields).empty())
    status.message = fmt::format("the server has answered {}", to_string(status.code));
  auto why = error_of(status);
  if (!why && !streams && !reply_)
    return refuse_response(fail(ec::malformed, "it has no message"));
  if (const auto code = code_of_refusal(status); code && !streams && !reply_)
    return close({fail(*code, status.message), outcome::not_executed, ending_});
  // A server may say that at any point of its work.
  const auto is_unknown = ending_.status.code == grpc_code::unavailable;
  close({std::move(why), is_unknown ? outcome::abandoned : outcome::failed, ending_});
}

void call::broken(std::string_view why, bool is_refused) {
  const auto may_have_run = http_status_ != 0 || (has_left_ && !is_refused);
  close(
    {fail(may_have_run ? ec::link_lost : ec::unreachable, std::string{why}),
     may_have_run ? outcome::abandoned : outcome::not_executed});
}

void call::expire() {
  close(
    {fail(ec::deadline_exceeded, "the server has not answered in time"),
     has_left_ ? outcome::failed : outcome::not_executed});
}

void call::refuse_response(const error& why) {
  input_.clear();
  taken_ = 0;
  close({fail(
    why == ec::too_large ? ec::too_large : ec::internal,
    "the server's response is refused: " + sentence_of(why))});
}

void call::cancel() {
  changed = nullptr;
  if (is_open())
    close({fail(ec::cancelled, "the caller has withdrawn the call")});
}

void call::close(grpc_result x) {
  (streams ? last_ : result_) = std::move(x);
  if (auto* from = std::exchange(carrier_, nullptr))
    from->reset(stream_);
}

std::optional<std::string> call::next() {
  if (!streams || result_)
    return result_ ? std::exchange(reply_, std::nullopt) : std::nullopt;
  auto rest = std::string_view{input_}.substr(taken_);
  auto message = reader_.next(rest);
  const auto count = input_.size() - taken_ - rest.size();
  if (is_open() && count > 0)
    carrier_->consumed(stream_, count);
  taken_ += count;
  if (taken_ > input_.size() / 2) // So each byte is moved at most once.
    input_.erase(0, std::exchange(taken_, 0));
  if (message && *message)
    return std::move(*message);
  if (!message)
    refuse_response(message.error());
  else if (last_ && !last_->why && reader_.held_bytes() > 0)
    refuse_response(fail(ec::malformed, "it ends within a message"));
  result_ = std::move(last_);
  return std::nullopt;
}

void call::tell() {
  // It may cancel the call, and so destroy itself.
  if (const auto to = is_open() ? changed : std::exchange(changed, nullptr))
    to(*this);
}

} // namespace troupe::router::grpc
