#include "router/redis/scripts/manager.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/script_commands.hpp"
#include "router/redis/lua/script_text.hpp"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <zlib.h>

namespace troupe::router::redis {

namespace {

using catalog_outcome = expected<storage::catalog_reply>;

constexpr auto waiting_scripts_max = std::size_t{1'000};

std::string script_entry_key(std::string_view digest) {
  return std::string{script_entry_prefix}.append(digest);
}

storage::catalog_list all_script_entries() {
  return {std::string{script_entry_prefix}, {}};
}

const storage::catalog_entry* only_entry(const catalog_outcome& x) {
  return x && !x->entries.empty() ? &x->entries.front() : nullptr;
}

std::string catalog_failure(const error& why) {
  return error_reply(fmt::format(
    "{} scripts are kept in the catalog: {}",
    code_of(why) == ec::invalid_argument ? "ERR" : "TRYAGAIN", sentence_of(why)));
}

} // namespace

void script_manager::run(port_task task, task_done done) {
  const auto& spec = *task.spec;
  const auto x = std::make_shared<job>(
    job{std::move(task), std::move(done), in_.now() + script_task_deadline});
  if (spec.name == "script|flush") {
    flush(x);
  } else if (spec.name == "script|load") {
    read_flush(x, [this, x] { load(x); });
  } else if (spec.name == "script|exists") {
    read_flush(x, [this, x] { answer_exists(x); });
  } else if (names_a_digest(spec)) {
    x->pending = {lower_case(x->task.words[1])};
    read_flush(x, [this, x] { fetch_pending(x, [x] { x->done({}); }); });
  } else {
    keep_evaluated(x);
  }
}

void script_manager::ask(
  const job& x, const storage::catalog_command& what,
  script_manager_environment::answered then) {
  in_.ask(
    what, std::max(x.deadline - in_.now(), duration{std::chrono::milliseconds{1}}),
    std::move(then));
}

// The registry reports a flush as well, but perhaps not before the next command of the client.
void script_manager::read_flush(const job_ptr& x, const step& then) {
  ask(
    *x, storage::catalog_get{std::string{script_flush_entry}},
    [this, x, then](const catalog_outcome& reply, std::uint64_t) {
      if (const auto* found = only_entry(reply)) {
        x->flushed_at = found->version;
        in_.cache->flushed_at(found->version);
      }
      then();
    });
}

void script_manager::fetch_pending(const job_ptr& x, const step& then) {
  if (x->pending.empty() || in_.now() >= x->deadline)
    return then();
  const auto digest = std::move(x->pending.back());
  x->pending.pop_back();
  ask(
    *x, storage::catalog_get{script_entry_key(digest)},
    [this, x, then, digest](const catalog_outcome& reply, std::uint64_t) {
      if (const auto* found = only_entry(reply))
        if (auto text = unpack_script(found->value);
            text && script_digest(*text) == digest)
          in_.cache->add(digest, *std::move(text), found->version);
      fetch_pending(x, then);
    });
}

void script_manager::delete_pending(const job_ptr& x, const step& then) {
  if (x->pending.empty() || in_.now() >= x->deadline)
    return then();
  const auto left = std::make_shared<std::size_t>(x->pending.size());
  for (auto& entry : std::exchange(x->pending, {}))
    ask(
      *x, storage::catalog_delete{std::move(entry), {}},
      [left, then](const catalog_outcome&, std::uint64_t) {
        if (--*left == 0)
          then();
      });
}

void script_manager::answer_exists(const job_ptr& x) {
  const auto digests = std::span{x->task.words}.subspan(2);
  for (const auto& digest : digests)
    if (digest.size() == script_digest_size && !in_.cache->find(digest))
      x->pending.push_back(digest);
  fetch_pending(x, [this, x, digests] {
    auto reply = std::string{};
    put_array(reply, digests.size());
    for (const auto& digest : digests)
      put_integer(reply, in_.cache->find(digest) ? 1 : 0);
    x->done(std::move(reply));
  });
}

// The entries of the scripts are deleted when the next one is stored.
void script_manager::flush(const job_ptr& x) {
  ask(
    *x, storage::catalog_put{std::string{script_flush_entry}, {}, storage::is_anything{}},
    [this, x](const catalog_outcome& reply, std::uint64_t) {
      if (reply)
        read_flush(x, [x] { x->done(simple_reply("OK")); });
      else
        x->done(catalog_failure(reply.error()));
    });
}

void script_manager::load(const job_ptr& x) {
  x->digest = script_digest(x->task.words.back());
  ask(
    *x, storage::catalog_get{script_entry_key(x->digest)},
    [this, x](const catalog_outcome& reply, std::uint64_t) {
      const auto* found = only_entry(reply);
      if (!reply)
        end_storing(*x, reply.error());
      else if (
        found != nullptr && found->version > x->flushed_at
        && is_loaded_script(found->value))
        end_storing(*x, found->version);
      else
        enqueue(x, script_source::load);
    });
}

void script_manager::keep_evaluated(const job_ptr& x) {
  x->digest = script_digest(x->task.words[1]);
  // At once, so that other connections with the same script do not wait.
  in_.cache->add(x->digest, x->task.words[1], std::nullopt);
  if (evaluated_limit_.take(in_.now()))
    enqueue(x, script_source::eval);
  else
    x->done({});
}

void script_manager::enqueue(const job_ptr& x, script_source from) {
  x->entry.key = script_entry_key(x->digest);
  x->entry.value = pack_script(x->task.words[from == script_source::load ? 2 : 1], from);
  if (x->entry.value.size() > script_entry_bytes_max)
    return end_storing(
      *x,
      fail(
        ec::invalid_argument,
        fmt::format(
          "this one has {} bytes when it is compressed, and at most {} are allowed; use EVAL",
          x->entry.value.size(), script_entry_bytes_max)));
  if (to_store_.size() >= waiting_scripts_max)
    return end_storing(*x, fail(ec::busy, "too many wait to be stored"));
  to_store_.push_back(x);
  if (to_store_.size() == 1)
    store_first();
}

void script_manager::store_first() {
  const auto x = to_store_.front();
  ask(*x, all_script_entries(), [this, x](catalog_outcome reply, std::uint64_t) {
    if (!reply)
      return end_first(reply.error());
    const auto& all = reply->entries;
    const auto flushed
      = std::ranges::find(all, script_flush_entry, &storage::catalog_entry::key);
    const auto own = std::ranges::find(all, x->entry.key, &storage::catalog_entry::key);
    if (
      own != all.end() && (flushed == all.end() || own->version > flushed->version)
      && (is_loaded_script(own->value) || !is_loaded_script(x->entry.value)))
      return end_first(own->version);
    auto deleted = scripts_to_delete(std::move(reply->entries), x->entry);
    if (!deleted)
      return end_first(fail(ec::invalid_argument, "there is no room"));
    x->pending = *std::move(deleted);
    delete_pending(x, [this] { put_first(); });
  });
}

void script_manager::put_first() {
  const auto& x = *to_store_.front();
  if (in_.now() >= x.deadline)
    return end_first(fail(ec::deadline_exceeded, "it has not answered in time"));
  ask(
    x, storage::catalog_put{x.entry.key, x.entry.value, storage::is_anything{}},
    [this](const catalog_outcome& reply, std::uint64_t version) {
      if (reply)
        end_first(version);
      else
        end_first(reply.error());
    });
}

void script_manager::end_first(const expected<std::uint64_t>& version) {
  const auto x = std::move(to_store_.front());
  to_store_.pop_front();
  if (!to_store_.empty())
    store_first();
  end_storing(*x, version);
}

void script_manager::end_storing(job& x, const expected<std::uint64_t>& version) const {
  // The answer to a repeated put has no version.
  if (version)
    in_.cache->add(
      x.digest, std::move(x.task.words[x.task.spec->is_data() ? 1 : 2]),
      *version != 0 ? std::optional{*version} : std::nullopt);
  x.done(version ? bulk_reply(x.digest) : catalog_failure(version.error()));
}

// -- entries of the catalog, as docs/redis/scripts.md describes them

namespace {

std::size_t stored_script_bytes(const storage::catalog_entry& x) {
  constexpr auto overhead_bytes
    = std::size_t{64}; // The cost of an entry in the registry.
  return overhead_bytes + x.key.size() + x.value.size();
}

} // namespace

std::string pack_script(std::string_view text, script_source from) {
  auto size = compressBound(text.size());
  auto result = std::string(1 + size, static_cast<char>(from));
  const auto status = compress(
    reinterpret_cast<Bytef*>(result.data() + 1), &size,
    reinterpret_cast<const Bytef*>(text.data()), text.size());
  TROUPE_ASSERT(status == Z_OK);
  result.resize(1 + size);
  return result;
}

std::optional<std::string> unpack_script(std::string_view value) {
  if (value.empty())
    return std::nullopt;
  auto text = std::string(script_bytes_max, '\0');
  auto size = uLongf{text.size()};
  if (
    uncompress(
      reinterpret_cast<Bytef*>(text.data()), &size,
      reinterpret_cast<const Bytef*>(value.data() + 1), value.size() - 1)
    != Z_OK)
    return std::nullopt;
  return text.substr(0, size);
}

bool is_loaded_script(std::string_view value) {
  return value.starts_with(static_cast<char>(script_source::load));
}

std::optional<std::vector<std::string>> scripts_to_delete(
  std::vector<storage::catalog_entry> stored, const storage::catalog_entry& added) {
  const auto flush
    = std::ranges::find(stored, script_flush_entry, &storage::catalog_entry::key);
  const auto flushed_at = flush != stored.end() ? flush->version : 0;
  std::erase_if(stored, [&](const storage::catalog_entry& x) {
    return x.key == script_flush_entry || x.key == added.key;
  });
  std::ranges::sort(stored, {}, [flushed_at](const storage::catalog_entry& x) {
    return std::tuple{x.version > flushed_at, is_loaded_script(x.value), x.version};
  });
  auto bytes = stored_script_bytes(added);
  for (const auto& x : stored)
    bytes += stored_script_bytes(x);
  auto result = std::vector<std::string>{};
  for (const auto& x : stored) {
    const auto fits = bytes <= stored_script_bytes_max
                      && stored.size() - result.size() < stored_script_count_max;
    if (x.version > flushed_at && fits)
      break;
    if (
      x.version > flushed_at && is_loaded_script(x.value)
      && !is_loaded_script(added.value))
      return std::nullopt;
    bytes -= stored_script_bytes(x);
    result.push_back(x.key);
  }
  return result;
}

} // namespace troupe::router::redis
