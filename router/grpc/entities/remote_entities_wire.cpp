#include "actors/base/text.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/listing/app_listings.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/types/type_check.hpp"
#include "router/actors/types/type_record.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_wire.hpp"
#include "router/data/messages.hpp"
#include "router/grpc/entities/effects_wire.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/entities/schema_wire.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

// Runs one turn on a server: sends it, sends it again with the rows that it needs, and tells the
// host how it has ended.
//
// A turn that does not come back fails with ec::unreachable. Wrong effects and an exception of
// the code count as an exception of the entity.

struct turn_tools {
  const entity_schema& schema;
  entity_host& host;
  service_runtime& runtime;
  const actors::actor_context& context;
  turn_sender send;
  std::string address; ///< Of the server.
};

// What gRPC servers accept by default.
constexpr auto turn_bytes_max = std::size_t{4} << 20U;

constexpr auto turn_runs_max = 32;
constexpr auto needed_rows_max = std::size_t{1'000};
constexpr auto turn_pages_max = 32;

// Limits by how much large rows can exceed `turn_bytes_max`.
constexpr auto rows_per_read = std::size_t{32};

void describe_origin(code_v1::Turn& to, const invocation& x) {
  to.set_caller(std::string{caller_of(x)});
  for (const auto& [name, value] : x.attachments)
    if (!name.starts_with(entity_mark))
      (*to.mutable_attachments())[name] = value;
  const auto found = failed_message_in(x.attachments);
  if (!found)
    return;
  const auto message = unwrapped_timer(*found).value_or(*found);
  auto& failed = *to.mutable_failed();
  failed.set_service(message.service);
  failed.set_method(message.method);
  failed.set_request(message.content);
  failed.mutable_failure()->set_code(found->failure->code);
  failed.mutable_failure()->set_message(found->failure->why);
}

/// Whether only the code of an app sends this status, and never a gRPC library or a proxy.
/// Source: gRPC, "Status codes and their use in gRPC".
bool is_refusal_by_code(const error& why) {
  const auto code = code_name_of(why);
  return why == ec::invalid_argument || why == ec::not_found || why == ec::already_exists
         || why == ec::wrong_state || code == "out_of_range";
}

/// An entity in C++ can name a row with any bytes, but servers cannot parse such a `string`.
bool is_sendable_name(std::string_view x) {
  while (!x.empty() && utf8_size(x) > 0)
    x.remove_prefix(utf8_size(x));
  return x.empty();
}

class remote_turn : public std::enable_shared_from_this<remote_turn> {
public:
  // The activation may drop its state while the turn runs, so all runs use this copy.
  remote_turn(
    const turn_tools& with, entity_turn turn, const google::protobuf::Message& request)
      : with_{with}, turn_{std::move(turn)},
        origin_{turn_.in.asked.at(turn_.id).request.origin}, deadline_{
                                                               *origin_->arrived.taken_at
                                                               + origin_->remaining} {
    message_.set_service(name().service);
    message_.set_method(method().name);
    message_.set_key(name().key);
    message_.set_state(turn_.in.state());
    message_.set_request(request.SerializeAsString());
    message_.set_now_ms(
      static_cast<std::int64_t>(storage::to_wall_ms(with.context.clock->wall_time())));
    message_.set_exists(turn_.in.exists());
    describe_origin(message_, *origin_);
  }

  /// Reads the next thing that the code has asked for, or else sends the turn.
  void proceed() {
    if (message_.ByteSizeLong() > turn_bytes_max)
      return end(
        ec::too_large, runs_ == 0
                         ? "would get a state and a request of more than 4 MiB"
                         : "would get a turn of more than 4 MiB; ask for fewer rows");
    if (time_left() <= duration::zero())
      return end(ec::deadline_exceeded, "has no time left");
    if (!unread_rows_.empty())
      return read_rows();
    if (!unread_pages_.empty())
      return read_page();
    ++runs_;
    with_.send(
      {message_.SerializeAsString(), time_left(), origin_->trace},
      [self = shared_from_this()](const expected<std::string>& x) {
        if (x)
          self->take_effects(*x);
        else
          self->take_status(x.error());
      });
  }

private:
  [[nodiscard]] const entity_name& name() const { return turn_.in.name(); }
  [[nodiscard]] const entity_method& method() const {
    return with_.host.methods()[turn_.method];
  }
  [[nodiscard]] duration time_left() const { return deadline_ - with_.runtime.now(); }

  // -- the answer of the server

  void take_status(const error& why) {
    const auto text = sentence_of(why);
    const auto code = code_name_of(why);
    if (is_refusal_by_code(why))
      end(why);
    else if (why == ec::deadline_exceeded || time_left() <= duration::zero())
      end(ec::deadline_exceeded, "has not answered in time");
    else if (is_overload(why) || code == "resource_exhausted")
      end(ec::busy, "is refused: " + text);
    else if (why == ec::too_large)
      end(ec::too_large, "has returned too much: " + text);
    else if (is_temporary(code_of(why)))
      end(ec::unreachable, "has not answered, so the call has changed nothing: " + text);
    else if (code == "unimplemented") // Another server may have the code.
      end(
        ec::unreachable,
        fmt::format(
          "is not implemented; the server needs {}: {}", entity_code_path, text));
    else
      threw(fmt::format("has failed with {}: {}", code, text));
  }

  void take_effects(const std::string& bytes) {
    auto x = code_v1::Effects{};
    if (const auto why = read_effects(bytes, x))
      return reject(sentence_of(why));
    if (!x.needs().empty() || !x.listings().empty())
      return take_needs(x);
    if (x.has_failure())
      return end(error_named(x.failure().code(), x.failure().message()));
    const auto reply = std::unique_ptr<google::protobuf::Message>{method().reply->New()};
    if (!reply->ParseFromString(x.reply()))
      return reject("the reply is no " + reply->GetTypeName());
    auto changes = changes_of(
      x, {with_.schema, with_.host.terms(), name().key, *origin_, turn_.in.timers(),
          with_.context.clock->wall_time()});
    if (!changes)
      return changes.error() == ec::malformed ? reject(sentence_of(changes.error()))
                                              : end(changes.error());
    with_.host.replied(turn_, *reply, std::move(*changes));
    with_.host.go_on();
  }

  void take_needs(const code_v1::Effects& x) {
    if (runs_ >= turn_runs_max)
      return reject(fmt::format(
        "they still ask for rows after {} runs; ask for more at once", runs_));
    if (message_.pages_size() + x.listings_size() > turn_pages_max)
      return reject(fmt::format("a turn can have at most {} listings", turn_pages_max));
    for (const auto& row : x.needs()) {
      if (needed_.insert(row).second)
        unread_rows_.push_back(row);
      if (needed_.size() > needed_rows_max)
        return reject(fmt::format("a turn can need at most {} rows", needed_rows_max));
    }
    unread_pages_.assign(x.listings().begin(), x.listings().end());
    if (unread_rows_.empty() && unread_pages_.empty())
      return reject(fmt::format(
        "they need the row {}, which the turn has; a row without a value does not exist",
        quoted_start(x.needs(0))));
    proceed();
  }

  // -- rows

  void read_rows() {
    auto keys = std::vector<std::string>{};
    auto unknown = std::vector<code_v1::Row*>{};
    for (std::size_t i = 0; i < rows_per_read && !unread_rows_.empty(); ++i) {
      auto& row = *message_.add_rows();
      row.set_name(std::move(unread_rows_.front()));
      unread_rows_.pop_front();
      const auto* unsaved = turn_.in.changed_row(row.name());
      if (unsaved == nullptr) {
        keys.push_back(row_key(name(), row.name()));
        unknown.push_back(&row);
      } else if (*unsaved) {
        row.set_value(**unsaved);
      }
    }
    if (keys.empty())
      return proceed();
    with_.runtime.read(
      fetch_request(turn_.in, std::move(keys), false, time_left()),
      [self = shared_from_this(), unknown](const expected<data_reply>& x) {
        if (!x)
          return self->end(x.error());
        auto rows = storage::decode_rows(x->reply);
        if (!rows)
          return self->end(rows.error());
        for (std::size_t i = 0; i < std::min(unknown.size(), rows->size()); ++i)
          if (auto& found = (*rows)[i])
            unknown[i]->set_value(std::move(found->bytes));
        self->proceed();
      });
  }

  void read_page() {
    const auto which = std::move(unread_pages_.front());
    unread_pages_.pop_front();
    auto listing = rows_listing(name(), {}, which.prefix());
    listing.rows.cursor = which.cursor();
    if (which.count() > 0)
      listing.rows.count_max = which.count();
    auto unsaved = std::map<std::string, std::optional<std::string>>{};
    turn_.in.add_changed_rows(unsaved);
    for (auto& [row, value] : unsaved)
      listing.rows.unsaved.emplace(row_key(name(), row), std::move(value));
    auto& runtime = with_.runtime;
    list_rows(
      std::move(listing.rows),
      {std::bind_front(&service_runtime::read, &runtime),
       [&runtime] { return runtime.now(); }, deadline_},
      [self = shared_from_this(),
       skipped = listing.skipped_bytes](expected<listed_page> found) {
        if (!found)
          return self->end(found.error());
        auto& page = *self->message_.add_pages();
        page.set_next(found->next);
        for (auto& x : found->rows) {
          auto& row = *page.add_rows();
          row.set_name(x.at.key.substr(skipped));
          if (!is_sendable_name(row.name()))
            return self->end(ec::wrong_state, "lists a row whose name is not UTF-8");
          row.set_value(std::move(x.value.bytes));
        }
        self->proceed();
      });
  }

  // -- failures

  [[nodiscard]] std::string sentence(const std::string& predicate) const {
    return fmt::format(
      "{}.{} at {} {}", name().service, method().name, with_.address, predicate);
  }

  void end(const error& why) {
    with_.host.failed(turn_.in, why);
    with_.host.go_on();
  }
  void end(ec code, const std::string& predicate) {
    end(fail(code, sentence(predicate)));
  }

  void threw(const std::string& predicate) {
    with_.host.threw(turn_.in, sentence(predicate));
    with_.host.go_on();
  }
  void reject(const std::string& why) { threw("has returned wrong effects: " + why); }

  const turn_tools& with_;
  entity_turn turn_;
  std::shared_ptr<const invocation> origin_;
  time_point deadline_;
  code_v1::Turn message_;
  int runs_ = 0;
  std::set<std::string> needed_;
  std::deque<std::string> unread_rows_;
  std::deque<code_v1::Listing> unread_pages_;
};

/// @pre `with` lives as long as the actor, and the call has an `origin` with `taken_at`.
void run_remote_turn(
  const turn_tools& with, entity_turn turn, const google::protobuf::Message& request) {
  std::make_shared<remote_turn>(with, std::move(turn), request)->proceed();
}

/// A call that fails with ec::unreachable has stored nothing, so another server may run it.
responder letting_others_try(responder to) {
  return responder{[to = std::move(to)](expected<std::string> x) {
    if (!x && x.error() == ec::unreachable)
      to(std::move(x.error()), {outcome::not_executed});
    else
      to(std::move(x));
  }};
}

class remote_code final : public entity_code {
public:
  remote_code(
    std::shared_ptr<const entity_schema> schema, const entity_server& server, entity_node node,
    service_runtime& runtime)
      : schema_{std::move(schema)},
        host_{
          {.terms = {server.name.interface_name, to_string(server.name), schema_->key_field(), node.config.timers_max},
           .key_name = schema_->key_name(),
           .methods = schema_->methods(),
           .config = node.config,
           .secret = {node.random(), node.random()},
           .runtime = runtime,
           .context = *node.context},
          *this},
        tools_{*schema_, host_, runtime, *node.context, server.connect(runtime), server.address},
        types_{std::move(node.types)} {
    if (!types_)
      return;
    runtime.hold();
    types_->check_server(
      runtime, title(),
      {entity_types_key(server.name.interface_name),
       declare_types(schema_->stored(), schema_->key_field())});
  }
  remote_code(const remote_code&) = delete;
  remote_code& operator=(const remote_code&) = delete;
  ~remote_code() {
    if (types_)
      types_->forget_server(title());
  }

  [[nodiscard]] entity_host& host() { return host_; }

  void take(std::size_t method, const invocation& x, responder to) {
    auto request = std::shared_ptr<google::protobuf::Message>{
      host_.methods()[method].request->New()};
    if (auto why = read_content(x.form, x.content, *request))
      return to(std::move(why));
    auto origin = std::make_shared<invocation>();
    origin->id = x.id;
    origin->trace = x.trace;
    origin->remaining = x.remaining;
    origin->attachments = x.attachments;
    origin->from = x.from;
    origin->arrived.taken_at = tools_.runtime.now();
    host_.take(
      x, {method, std::move(request), {}, std::move(origin)},
      letting_others_try(std::move(to)));
  }

  void run(
    entity_turn turn,
    const std::shared_ptr<const google::protobuf::Message>& request) override {
    run_remote_turn(tools_, std::move(turn), *request);
  }

  // A version of the entity in C++ may have left such a change.
  void change_job(const v1::DueTimer&, std::function<void(const error&)> done) override {
    done(fail(
      ec::unreachable, title() + " cannot change a job; only a provider in C++ can"));
  }

private:
  [[nodiscard]] std::string title() const {
    return entity_server_title(host_.terms().served_as, tools_.address);
  }

  std::shared_ptr<const entity_schema> schema_; // Outlives the requests in `host_`.
  entity_host host_;
  turn_tools tools_;
  std::shared_ptr<type_checks> types_;
};

} // namespace

entity_node entity_node_of(parts::environment& in) {
  return {
    &in.context, in.config_of<entity_config>(), in.random.fork(),
    in.get<std::shared_ptr<type_checks>>()};
}

expected<service_definition>
define_remote_entities(entity_server server, const entity_node& node) {
  auto read = entity_schema::read(server.description, server.reach);
  if (!read)
    return std::move(read.error());
  auto result = service_definition{server.name, {}};
  result.entity_field = (*read)->key_field();
  result.make_methods = [schema = std::move(*read), server = std::move(server),
                         node](service_runtime& runtime) {
    const auto code = std::make_shared<remote_code>(schema, server, node, runtime);
    auto table = std::vector<method_definition>{};
    for (const auto& each : code->host().methods())
      table.push_back(
        {each.name, true, std::bind_front(&remote_code::take, code, table.size())});
    code->host().complete(table);
    table.push_back(define_keys_method(server.name.interface_name, runtime));
    subscribe_to_events(runtime, schema->service(), server.name, node.context->log);
    return table;
  };
  return result;
}

} // namespace troupe::router::grpc
