#include "router/sessions/session_exchange.hpp"

#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/rdb/dump_payload.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "storage/model/families.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/row_fetch.hpp"

#include <chrono>
#include <utility>
#include <variant>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;
namespace fields = troupe_session;

// The version of an attribute is that of its own row.
static_assert(fields::times_field == redis::versioned_hash_field);

// Long enough for an election.
constexpr auto step_deadline = duration{5s};

constexpr auto attempts_max = 5U;

session_response no_session() { return refused(404, "there is no such session"); }

storage::effect effect_on(std::string key, storage::row before, std::string value) {
  before.bytes = std::move(value);
  return {std::move(key), std::move(before), storage::space::fields};
}

storage::precondition unchanged(std::string key, const storage::row& x) {
  return {std::move(key), storage::has_version{x.version}, storage::space::fields};
}

/// A text that `:version` never had before, because each version of a field is replaced
/// only once.
/// @param x the row of `field` before the change
std::string version_after(const storage::row& x, std::string_view field) {
  return "after " + std::to_string(x.version) + " of " + std::string{field};
}

} // namespace

void session_exchange::begin() {
  const auto is_whole = operation_.attribute.empty();
  switch (operation_.action) {
    case session_action::read:
      return is_whole ? read_session() : read_attribute();
    case session_action::change:
      return is_whole ? open_session() : change_attribute();
    case session_action::remove:
      if (!is_whole)
        return remove_attribute();
      run({"del", operation_.key}, [self = shared_from_this()](std::int64_t count, auto) {
        self->in_.respond(count == 0 ? no_session() : session_response{});
      });
  }
}

void session_exchange::begin_again() {
  if (++attempts_ < attempts_max)
    begin();
  else
    in_.respond(refused(503, "others change this session all the time; try again"));
}

// -- sessions

void session_exchange::read_session() {
  find([self = shared_from_this()] {
    auto request = data_read_request{};
    request.keys = {self->operation_.key};
    request.what = redis::encode_request(
      std::vector<std::string_view>{"hkeys", self->operation_.key});
    self->read(std::move(request), [self](const data_reply& reply) {
      const auto value = redis::read_reply(reply.reply);
      const auto* names = value ? std::get_if<redis::resp_array>(&*value) : nullptr;
      if (names == nullptr)
        return self->begin_again();
      auto found = std::vector<session_attribute>{};
      auto keys = std::vector<std::string>{};
      for (const auto& name : *names)
        if (const auto* text = std::get_if<std::string>(&name))
          if (const auto attribute = fields::attribute_in(*text)) {
            found.push_back({std::string{*attribute}, 0, {}});
            keys.push_back(self->part_of(*text));
          }
      self->fetch(
        storage::space::fields, keys, [self, found](const rows& values) mutable {
          auto shown = std::vector<session_attribute>{};
          for (std::size_t i = 0; i < values.size(); ++i)
            if (values[i])
              shown.push_back({found[i].name, values[i]->version, values[i]->bytes});
          self->in_.respond(response_with(
            self->times_, self->owner_->expire_at_ms, self->in_.wall_ms(), shown));
        });
    });
  });
}

void session_exchange::open_session() {
  const auto self = shared_from_this();
  if (operation_.must_exist)
    return find([self] { self->renew_session(); });
  find([self] { self->renew_session(); }, [self] { self->create_session(); });
}

void session_exchange::create_session() {
  const auto times = fields::times{in_.wall_ms(), operation_.idle_s};
  auto writer = redis::dump_writer{};
  writer.add({redis::item_kind::field, fields::times_field, fields::to_text(times)});
  writer.add({redis::item_kind::field, fields::version_field, "new"});
  const auto hash = writer.finish();
  const auto life = std::to_string(times.life_ms());
  // The only command that creates a hash together with its expiry.
  const auto words = std::vector<std::string_view>{"restore", operation_.key, life, hash};
  write(
    redis::encode_request(words), [self = shared_from_this()](const data_reply& reply) {
      if (reply.reply == redis::simple_reply("OK"))
        self->in_.respond({.status = 201});
      else
        self->find([self] { self->begin_again(); }, [self] { self->clear_key(); });
    });
}

void session_exchange::clear_key() {
  if (owner_ && !redis::is_hash(storage::ref_to(*owner_)))
    return in_.respond(refused(409, "the key of this session holds something else"));
  if (!owner_)
    return begin_again();
  auto change = storage::conditional_write{};
  change.when = {{operation_.key, storage::has_version{owner_->version}}};
  change.effects = {{operation_.key, std::nullopt}};
  if (const auto family = storage::family_of(*owner_); !family.empty())
    change.effects.push_back(storage::end_of_family(family));
  write(std::move(change), [self = shared_from_this()](const data_reply&) {
    self->begin_again();
  });
}

void session_exchange::renew_session() {
  const auto self = shared_from_this();
  const auto renew = [self] {
    const auto times = fields::times{0, self->operation_.idle_s};
    const auto expire = std::vector<std::string>{
      "pexpire", self->operation_.key, std::to_string(times.life_ms())};
    self->run(expire, [self](std::int64_t count, auto) {
      if (count == 0)
        self->begin_again();
      else
        self->in_.respond({});
    });
  };
  if (times_.idle_s == operation_.idle_s)
    return renew();
  times_.idle_s = operation_.idle_s;
  auto change = storage::conditional_write{};
  const auto key = part_of(fields::times_field);
  change.when = {unchanged(key, times_row_)};
  change.effects = {effect_on(key, times_row_, fields::to_text(times_))};
  change.owner = operation_.key;
  change.reply = redis::integer_reply(1);
  change.refusal = redis::integer_reply(0);
  write(std::move(change), [self, renew](const data_reply& reply) {
    if (reply.reply == redis::integer_reply(0))
      self->begin_again();
    else
      self->change_version(renew);
  });
}

// -- attributes

void session_exchange::read_attribute() {
  find([self = shared_from_this()] {
    const auto& row = self->attribute_row_;
    self->in_.respond(
      row ? response_with({self->operation_.attribute, row->version, row->bytes})
          : refused(404, "the session has no such attribute"));
  });
}

void session_exchange::change_attribute() {
  find([self = shared_from_this()] {
    const auto& row = self->attribute_row_;
    const auto& operation = self->operation_;
    const auto is_other = operation.version && row && row->version != *operation.version;
    if ((row && operation.must_be_new) || (!row && operation.must_exist) || is_other)
      self->in_.respond(refused(412, "the attribute has changed; read it again"));
    else if (row)
      self->replace_attribute(*row);
    else
      self->add_attribute();
  });
}

void session_exchange::replace_attribute(const storage::row& present) {
  const auto field = fields::field_of(operation_.attribute);
  const auto key = part_of(field);
  auto change = storage::conditional_write{};
  // The bytes of the key's row change when fields come or go, so `:version` still exists.
  // Others may change its value meanwhile, because they change other attributes.
  change.when
    = {unchanged(key, present), {operation_.key, storage::has_bytes{owner_->bytes}}};
  change.owner = operation_.key;
  change.effects = {effect_on(key, present, operation_.value)};
  if (version_row_)
    change.effects.push_back(effect_on(
      part_of(fields::version_field), *version_row_, version_after(present, field)));
  change.reply = redis::integer_reply(1);
  change.refusal = redis::integer_reply(0);
  write(std::move(change), [self = shared_from_this()](const data_reply& reply) {
    if (reply.reply == redis::integer_reply(0))
      self->begin_again();
    else
      self->in_.respond(response_with_version(reply.version, false));
  });
}

void session_exchange::add_attribute() {
  // Does nothing if the session has ended meanwhile.
  const auto command = std::vector<std::string>{
    "hextend", operation_.key, std::string{fields::times_field},
    fields::field_of(operation_.attribute), operation_.value};
  run(command, [self = shared_from_this()](std::int64_t count, std::uint64_t version) {
    if (count == 0)
      return self->begin_again();
    self->change_version(
      [=] { self->in_.respond(response_with_version(version, true)); });
  });
}

void session_exchange::remove_attribute() {
  find([self = shared_from_this()] {
    self->run(
      {"hdel", self->operation_.key, fields::field_of(self->operation_.attribute)},
      [self](std::int64_t count, auto) {
        if (count == 0)
          self->in_.respond(refused(404, "the session has no such attribute"));
        else
          self->change_version([self] { self->in_.respond({}); });
      });
  });
}

// -- steps

session_exchange_environment::answered session_exchange::unless_failed(on_reply then) {
  return [self = shared_from_this(), then = std::move(then)](const auto& reply) {
    if (reply)
      then(*reply);
    else
      self->fail(reply.error());
  };
}

void session_exchange::read(data_read_request x, on_reply then) {
  x.in = storage::key_slot(operation_.key);
  x.time_left = step_deadline;
  in_.read(std::move(x), unless_failed(std::move(then)));
}

template <class What>
void session_exchange::write(What what, on_reply then) {
  auto x = data_write_request{};
  x.in = storage::key_slot(operation_.key);
  x.what = std::move(what);
  x.time_left = step_deadline;
  in_.write(std::move(x), unless_failed(std::move(then)));
}

std::string session_exchange::part_of(std::string_view field) const {
  // As stored_hash does; docs/internals/formats/store.md.
  return std::string{storage::family_of(*owner_)}.append("f").append(field);
}

void session_exchange::fetch(
  storage::space space, std::vector<std::string> keys,
  std::function<void(const rows&)> then) {
  auto request = data_read_request{};
  request.keys = std::move(keys);
  request.what = storage::row_fetch{space};
  read(
    std::move(request),
    [self = shared_from_this(), then = std::move(then)](const data_reply& reply) {
      const auto found = storage::decode_rows(reply.reply);
      if (found)
        then(*found);
      else
        self->fail(found.error());
    });
}

void session_exchange::find(const next& then) {
  find(then, [self = shared_from_this()] { self->in_.respond(no_session()); });
}

void session_exchange::find(const next& then, const next& none) {
  const auto self = shared_from_this();
  fetch(storage::space::keys, {operation_.key}, [=](const rows& owner) {
    const auto expiry = owner[0] ? owner[0]->expire_at_ms : 0;
    const auto has_expired = expiry != 0 && expiry <= self->in_.wall_ms();
    self->owner_ = has_expired ? std::nullopt : owner[0];
    if (!self->owner_ || storage::family_of(*self->owner_).empty())
      return none();
    const auto keys = std::vector<std::string>{
      self->part_of(fields::times_field), self->part_of(fields::version_field),
      self->part_of(fields::field_of(self->operation_.attribute))};
    self->fetch(storage::space::fields, keys, [=](const rows& parts) {
      const auto times = parts[0] ? fields::parse_times(parts[0]->bytes) : std::nullopt;
      if (!times)
        return none();
      self->times_ = *times;
      self->times_row_ = *parts[0];
      self->version_row_ = parts[1];
      self->attribute_row_ = parts[2];
      then();
    });
  });
}

void session_exchange::run(
  const std::vector<std::string>& words,
  std::function<void(std::int64_t, std::uint64_t)> then) {
  write(
    redis::encode_request(std::vector<std::string_view>{words.begin(), words.end()}),
    [self = shared_from_this(), then = std::move(then)](const data_reply& reply) {
      const auto value = redis::read_reply(reply.reply);
      const auto* scalar = value ? std::get_if<redis::resp_scalar>(&*value) : nullptr;
      const auto* count = scalar ? std::get_if<std::int64_t>(scalar) : nullptr;
      if (count != nullptr)
        then(*count, reply.version);
      else
        self->in_.respond(refused(409, "the key of this session holds something else"));
    });
}

void session_exchange::change_version(const next& then) {
  if (!version_row_)
    return then();
  const auto key = part_of(fields::version_field);
  auto change = storage::conditional_write{};
  change.when = {unchanged(key, *version_row_)};
  change.effects = {
    effect_on(key, *version_row_, version_after(*version_row_, fields::version_field))};
  change.owner = operation_.key;
  // If it is refused, the version has changed already, or the session has ended.
  write(std::move(change), [then](const data_reply&) { then(); });
}

} // namespace troupe::router
