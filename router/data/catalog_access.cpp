#include "router/data/catalog_access.hpp"

#include "actors/parts/part.hpp"
#include "storage/catalog/catalog_wire.hpp"

namespace troupe::router {

storage::catalog_put
put_at_version(std::string key, std::string value, std::uint64_t version) {
  if (version == 0)
    return {std::move(key), std::move(value), storage::is_absent{}};
  return {std::move(key), std::move(value), storage::has_version{version}};
}

catalog_access::catalog_access(
  const parts::rpc_context& in, duration timeout, error unready)
    : catalog_access{in.self, in.get<data_client_actor>(), timeout} {
  if (!in.get<data_client_actor>())
    unready_ = std::move(unready);
}

catalog_access catalog_access::from_any_replica() const {
  auto result = *this;
  result.from_any_replica_ = true;
  return result;
}

catalog_access catalog_access::with_quorum() const {
  auto result = *this;
  result.with_quorum_ = true;
  return result;
}

void catalog_access::read(
  const storage::catalog_command& x, parts::receiver<storage::catalog_reply> done) const {
  if (unready_)
    return done(unready_);
  auto request = read_catalog(x, timeout_);
  if (from_any_replica_)
    request.level = storage::read_level::any;
  read_(std::move(request), [done = std::move(done)](const expected<data_reply>& reply) {
    done(catalog_reply_of(reply));
  });
}

void catalog_access::get(
  std::string key, parts::receiver<storage::catalog_entry> done) const {
  read(
    storage::catalog_get{std::move(key)},
    [done = std::move(done)](expected<storage::catalog_reply> x) {
      if (!x)
        return done(x.error());
      done(x->entries.empty() ? storage::catalog_entry{} : std::move(x->entries.front()));
    });
}

void catalog_access::list(std::string prefix, parts::receiver<entries> done) const {
  list_rest({std::move(prefix), {}, 0}, {}, std::move(done));
}

void catalog_access::list_rest(
  const storage::catalog_list& page, entries found, parts::receiver<entries> done) const {
  read(
    page, [catalog = *this, next = page, all = std::move(found),
           done = std::move(done)](expected<storage::catalog_reply> x) mutable {
      if (!x)
        return done(x.error());
      for (auto& entry : x->entries)
        all.push_back(std::move(entry));
      if (!x->more || x->entries.empty())
        return done(std::move(all));
      next.from = all.back().key + "!";
      catalog.list_rest(next, std::move(all), std::move(done));
    });
}

void catalog_access::write(
  declared_entry kind, const storage::catalog_command& x, write_callback done) const {
  if (unready_)
    return done({unready_});
  auto request = write_catalog(kind, x, timeout_);
  if (with_quorum_)
    request.mode = storage::ack_mode::quorum;
  write_(
    std::move(request), [done = std::move(done)](const expected<data_reply>& answer) {
      const auto reply
        = answer ? storage::decode_catalog_reply(answer->reply) : answer.error();
      if (!reply)
        return done({reply.error()});
      const auto executed = catalog_reply_of(answer);
      done(
        {executed ? error{} : executed.error(), reply->status, answer->at.seq.value()});
    });
}

void catalog_access::update(
  declared_entry kind, const std::string& key, int attempts, const change& edit,
  const write_callback& done) const {
  get(key, [=, catalog = *this](const expected<storage::catalog_entry>& entry) {
    auto value = entry ? edit(*entry) : entry.error();
    if (!value)
      return done({value.error()});
    const auto put = put_at_version(key, std::move(*value), entry->version);
    catalog.write(kind, put, [=](const catalog_written& x) {
      if (x.why == ec::wrong_state && attempts > 1)
        catalog.update(kind, key, attempts - 1, edit, done);
      else
        done(x);
    });
  });
}

} // namespace troupe::router
