#include "router/grpc/client/nghttp2_client.hpp"

#include "actors/base/assert.hpp"
#include "router/grpc/protocol/metadata.hpp"
#include "router/http/octets.hpp"
#include "router/http/response.hpp"

#include <array>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

namespace troupe::router::grpc {

namespace {

constexpr auto reply_window = std::uint32_t{256} << 10U;
constexpr auto replies_window = std::int32_t{16} << 20;

// What `submit` adds to the head of a call, without the authority and the path.
constexpr auto own_fields_bytes = std::size_t{320};

// Frames that wait for a server that takes no more streams, also those of calls that have ended.
constexpr auto queued_frames_max = std::size_t{20'000};

class library_client final : public grpc_session, public carrier {
public:
  library_client(
    std::string authority, std::size_t message_bytes_max, std::function<void()> wake)
      : authority_{std::move(authority)},
        message_bytes_max_{message_bytes_max}, wake_{std::move(wake)} {
    auto* options = static_cast<nghttp2_option*>(nullptr);
    auto* callbacks = static_cast<nghttp2_session_callbacks*>(nullptr);
    nghttp2_option_new(&options);
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_option_set_no_auto_window_update(options, 1);
    // gRPC's servers send messages with blanks at their ends.
    nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(options, 1);
    set_callbacks(callbacks);
    nghttp2_session_client_new2(&library_, callbacks, this, options);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    TROUPE_ASSERT(library_ != nullptr);
    const auto settings = std::to_array<nghttp2_settings_entry>(
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, reply_window}});
    nghttp2_submit_settings(library_, 0, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(library_, 0, 0, replies_window);
  }

  ~library_client() override {
    for (const auto& [id, call] : std::exchange(calls_, {}))
      call->cancel();
    nghttp2_session_del(library_);
  }

  void start(std::shared_ptr<grpc::call> x, time_point now) override {
    if (auto why = check_head_size(*x)) {
      x->close({std::move(why)});
      due_.push_back(std::move(x));
      return wake_();
    }
    const auto id = nghttp2_session_get_outbound_queue_size(library_) < queued_frames_max
                      ? submit(*x, now)
                      : 0;
    if (id > 0) {
      x->attach(*this, id, message_bytes_max_);
      calls_.emplace_hint(calls_.end(), id, std::move(x));
      is_retired_ = id == INT32_MAX;
    } else {
      x->broken(authority_ + " takes no more calls", true);
      due_.push_back(std::move(x));
    }
    wake_();
  }

  void receive(std::string_view input) override {
    if (
      !is_broken_
      && nghttp2_session_mem_recv(library_, octets_of(input), input.size()) < 0)
      is_broken_ = true;
    tell();
    wake_();
  }

  void take_output(std::size_t bytes_max, std::string& result) override {
    while (!is_broken_ && result.size() < bytes_max) {
      const auto* data = static_cast<const std::uint8_t*>(nullptr);
      const auto size = nghttp2_session_mem_send(library_, &data);
      is_broken_ = size < 0;
      if (size <= 0)
        break;
      result += view_of(data, static_cast<std::size_t>(size));
    }
    tell();
    if (result.size() >= bytes_max)
      wake_();
  }

  void tick(time_point now) override {
    for (auto next = calls_.begin(); next != calls_.end();)
      if (auto& call = *(next++)->second; call.deadline <= now)
        call.expire();
    tell();
  }

  bool ping() override {
    const auto is_first = !std::exchange(has_pinged_, true);
    if (!is_first)
      is_retired_ = true;
    else
      nghttp2_submit_ping(library_, 0, nullptr);
    wake_();
    return is_first;
  }

  void lost(std::string_view why) override {
    is_broken_ = true;
    while (!calls_.empty())
      calls_.begin()->second->broken(why, false);
    tell();
  }

  [[nodiscard]] bool takes_calls() const override {
    return !is_broken_ && !is_retired_
           && nghttp2_session_check_request_allowed(library_) != 0;
  }
  [[nodiscard]] bool has_room() const override {
    return !is_greeted_
           || calls_.size() < nghttp2_session_get_remote_settings(
                library_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
  }
  [[nodiscard]] bool is_greeted() const override { return is_greeted_; }
  [[nodiscard]] bool is_retired() const override { return is_retired_; }
  [[nodiscard]] bool is_over() const override {
    return is_broken_ || (!takes_calls() && calls_.empty())
           || (nghttp2_session_want_read(library_) == 0 && nghttp2_session_want_write(library_) == 0);
  }

  void consumed(std::int32_t stream, std::size_t bytes) override {
    nghttp2_session_consume_stream(library_, stream, bytes);
    wake_();
  }

  void resume(std::int32_t stream) override {
    nghttp2_session_resume_data(library_, stream);
    wake_();
  }

  void reset(std::int32_t stream) override {
    auto ended = calls_.extract(stream);
    if (ended.empty())
      return;
    due_.push_back(std::move(ended.mapped()));
    if (stream != closing_ && !is_broken_)
      nghttp2_submit_rst_stream(library_, 0, stream, NGHTTP2_CANCEL);
    wake_();
  }

private:
  static library_client& of(void* self) { return *static_cast<library_client*>(self); }

  [[nodiscard]] grpc::call* find(std::int32_t id) const {
    const auto found = calls_.find(id);
    return found != calls_.end() ? found->second.get() : nullptr;
  }

  // Headers above the server's limit can make it close the connection, which other calls share.
  // Source of the formula: RFC 9113, section 6.5.2.
  [[nodiscard]] error check_head_size(const grpc::call& x) const {
    auto bytes = own_fields_bytes + authority_.size() + x.path.size();
    for_each_field(x.fields, [&](std::string_view name, std::string_view value) {
      bytes += name.size() + value.size() + 32;
    });
    const auto most = nghttp2_session_get_remote_settings(
      library_, NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE);
    if (bytes <= most)
      return {};
    return fail(
      ec::too_large,
      fmt::format("{} takes {} bytes of metadata, not {}", authority_, most, bytes));
  }

  std::int32_t submit(const grpc::call& x, time_point now) {
    constexpr auto lasting = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE;
    const auto add = [this](std::string_view name, std::string_view value, int flags) {
      pairs_.push_back(
        {octets_of(name), octets_of(value), name.size(), value.size(),
         static_cast<std::uint8_t>(flags)});
    };
    pairs_.clear();
    add(":method", "POST", lasting);
    add(":scheme", "http", lasting);
    add(":authority", authority_, lasting);
    add(":path", x.path, 0);
    add("te", "trailers", lasting);
    add("content-type", "application/grpc", lasting);
    const auto timeout
      = x.deadline == time_point::max() ? "" : timeout_text(x.deadline - now);
    if (!timeout.empty())
      add("grpc-timeout", timeout, 0);
    // Each trace is new, and would push the other fields out of HPACK's table.
    for_each_field(x.fields, [&](std::string_view name, std::string_view value) {
      add(name, value, name == "traceparent" ? int{NGHTTP2_NV_FLAG_NO_INDEX} : 0);
    });
    auto body = nghttp2_data_provider{};
    body.read_callback
      = [](
          nghttp2_session*, std::int32_t id, std::uint8_t* to, std::size_t size,
          std::uint32_t* flags, nghttp2_data_source*, void* self) -> ssize_t {
      auto* call = of(self).find(id);
      if (call == nullptr)
        return NGHTTP2_ERR_DEFERRED; // Its reset follows.
      const auto count = call->read_body(reinterpret_cast<char*>(to), size);
      if (call->is_body_sent())
        *flags |= NGHTTP2_DATA_FLAG_EOF;
      else if (count == 0)
        return NGHTTP2_ERR_DEFERRED;
      else if (call->uploads)
        of(self).plan(id);
      return static_cast<ssize_t>(count);
    };
    return nghttp2_submit_request(
      library_, nullptr, pairs_.data(), pairs_.size(), &body, nullptr);
  }

  static void set_callbacks(nghttp2_session_callbacks* to) {
    using session = nghttp2_session*;
    using frame = const nghttp2_frame*;
    using octets = const std::uint8_t*;
    nghttp2_session_callbacks_set_on_header_callback(
      to, [](
            session, frame x, octets name, std::size_t name_size, octets value,
            std::size_t value_size, std::uint8_t, void* self) {
        if (auto* call = of(self).find(x->hd.stream_id))
          call->take_field(
            view_of(name, name_size), view_of(value, value_size),
            (x->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0);
        return 0;
      });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      to, [](
            session library, std::uint8_t, std::int32_t id, octets data, std::size_t size,
            void* self) {
        of(self).take_data(id, view_of(data, size));
        return nghttp2_session_consume_connection(library, size);
      });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
      to, [](session, frame x, void* self) {
        of(self).arrived(*x);
        return 0;
      });
    nghttp2_session_callbacks_set_before_frame_send_callback(
      to, [](session, frame x, void* self) {
        if (
          auto* call
          = x->hd.type == NGHTTP2_HEADERS ? of(self).find(x->hd.stream_id) : nullptr)
          call->head_sent();
        return 0;
      });
    nghttp2_session_callbacks_set_on_stream_close_callback(
      to, [](session, std::int32_t id, std::uint32_t code, void* self) {
        of(self).closed(id, code);
        return 0;
      });
  }

  void plan(std::int32_t id) {
    if (const auto& call = calls_.at(id); due_.empty() || due_.back() != call)
      due_.push_back(call);
  }

  void take_data(std::int32_t id, std::string_view bytes) {
    auto* call = find(id);
    if (call == nullptr)
      return;
    if (call->streams)
      plan(id);
    call->take_data(bytes);
  }

  void arrived(const nghttp2_frame& x) {
    is_greeted_ = true;
    if (x.hd.type == NGHTTP2_GOAWAY)
      is_retired_ = x.goaway.error_code == NGHTTP2_NO_ERROR;
    if (x.hd.type != NGHTTP2_HEADERS && x.hd.type != NGHTTP2_DATA)
      return;
    has_pinged_ = false;
    auto* call = find(x.hd.stream_id);
    if (call == nullptr)
      return;
    if ((x.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
      // The end of an upload may be a frame of its own, which has not left yet.
      closing_ = nghttp2_session_get_stream_local_close(library_, x.hd.stream_id) == 1
                   ? x.hd.stream_id
                   : 0;
      call->answered();
    } else if (x.hd.type == NGHTTP2_HEADERS && call->tells_head) {
      call->head_arrived();
      plan(x.hd.stream_id);
    }
  }

  void closed(std::int32_t id, std::uint32_t code) {
    closing_ = id;
    if (auto* call = find(id))
      call->broken(
        fmt::format(
          "{} has reset the call: {}", authority_, nghttp2_http2_strerror(code)),
        code == NGHTTP2_REFUSED_STREAM);
  }

  // Users never run within a callback of the library.
  void tell() {
    for (const auto& call : std::exchange(due_, {}))
      call->tell();
  }

  std::string authority_;
  std::size_t message_bytes_max_;
  std::function<void()> wake_;
  nghttp2_session* library_ = nullptr;
  std::map<std::int32_t, std::shared_ptr<grpc::call>> calls_; // That are open.
  std::vector<std::shared_ptr<grpc::call>> due_;
  std::vector<nghttp2_nv> pairs_; // A member, to reuse its memory.
  std::int32_t closing_ = 0;      // This stream needs no reset.
  bool is_greeted_ = false;
  bool is_retired_ = false;
  bool is_broken_ = false;
  bool has_pinged_ = false;
};

} // namespace

std::unique_ptr<grpc_session> grpc_session::make(
  std::string authority, std::size_t message_bytes_max, std::function<void()> wake) {
  return std::make_unique<library_client>(
    std::move(authority), message_bytes_max, std::move(wake));
}

} // namespace troupe::router::grpc
