#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/backups/slot_restore.hpp"
#include "router/redis/values/database.hpp"
#include "router/redis/values/row_types.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "storage/model/families.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using storage::effect;
using storage::row;
using storage::space;

using restore_writes = std::vector<std::vector<effect>>;

std::string family(char number) { return std::string(7, '\0') + number; }

/// The rows of one slot.
class slot_rows final : public storage::row_view {
public:
  [[nodiscard]] std::optional<row>
  get(storage::slot_space in, std::string_view key) const override {
    const auto found = all.find({in.space, std::string{key}});
    return found == all.end() ? std::nullopt : std::optional{found->second};
  }

  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    for (auto i = all.lower_bound({in.space, std::string{from}});
         i != all.end() && i->first.first == in.space; ++i)
      if (!visit(i->first.second, i->second))
        return;
  }

  void put(space in, const std::string& key, const std::string& bytes) {
    all[{in, key}] = {0, 0, 0, bytes};
  }

  /// A hash with one field. Its family is the last one of the slot.
  void put_hash(const std::string& key, char number, const std::string& field) {
    all[{space::keys, key}] = {storage::owner_row, 0, 0, family(number)};
    put(space::fields, family(number) + field, "value");
    put(space::fields, "last", family(number));
  }

  void apply(const std::vector<effect>& write) {
    for (const auto& x : write)
      if (x.value)
        all[{x.space, x.key}] = *x.value;
      else
        std::erase_if(all, [&](const auto& y) {
          const auto& key = y.first.second;
          return y.first.first == x.space
                 && (storage::ends_family(x) ? key.starts_with(x.key) : key == x.key);
        });
  }

  [[nodiscard]] std::string family_of(const std::string& key) const {
    return std::string{storage::family_of(all.at({space::keys, key}))};
  }

  /// The keys of a space that begin with `prefix`, without it.
  [[nodiscard]] std::string names(space in, const std::string& prefix = "") const {
    auto result = std::string{};
    for (const auto& [place, value] : all)
      if (place.first == in && place.second.starts_with(prefix))
        result += place.second.substr(prefix.size()) + ";";
    return result;
  }

  [[nodiscard]] std::string last() const { return all.at({space::fields, "last"}).bytes; }

  std::map<std::pair<space, std::string>, row> all;
};

struct restored_slot {
  slot_rows backup;
  slot_rows present;
  std::uint32_t format = storage::newest_format;

  /// Each write has one row.
  [[nodiscard]] restore_writes plan() const {
    auto result = restore_writes{};
    const auto count = restore_slot(
      {slot{1}, &backup, &present, 5'000, 1, format}, [&](std::vector<effect> x) {
        result.push_back(std::move(x));
        return error{};
      });
    REQUIRE(count);
    return result;
  }

  void restore() {
    for (const auto& x : plan())
      present.apply(x);
  }
};

} // namespace

TEST_CASE_FIXTURE(restored_slot, "slot_restore: a database is replaced as a whole") {
  REQUIRE(redis::database_in(slot{1}) != 0);
  const auto prefix = std::string{redis::database_row_prefix};
  present.put_hash(prefix + "later", 1, "mail");
  present.put(space::keys, "spread", "stays");

  SUBCASE("if the backup has it") {
    backup.put(space::keys, prefix + "earlier", "1");
    restore();
    CHECK(present.names(space::keys, prefix) == "earlier;");
    CHECK(present.names(space::fields, family(1)).empty());
  }
  SUBCASE("and stays otherwise") {
    backup.put(space::keys, "other", "1");
    restore();
    CHECK(present.names(space::keys, prefix) == "later;");
    CHECK(present.names(space::fields, family(1)) == "mail;");
  }
  CHECK(present.names(space::keys, "spread") == ";");
}

TEST_CASE_FIXTURE(restored_slot, "slot_restore: refuses a list below format level 4") {
  backup.put(space::keys, "a", "1");
  backup.all[{space::keys, "jobs"}] = {redis::small_list_row, 0, 0, "x"};
  auto write_count = 0;
  const auto count = restore_slot(
    {.in = slot{1}, .backup = &backup, .present = &present, .format = 3},
    [&](const std::vector<effect>&) {
      ++write_count;
      return error{};
    });
  REQUIRE_FALSE(count);
  CHECK(count.error() == ec::version_mismatch);
  CHECK(write_count == 0);
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: a hash gets a family that is new to the slot") {
  backup.put_hash("ann", 1, "mail");
  present.put_hash("ann", 1, "phone");
  present.put_hash("bob", 2, "card");
  restore();
  CHECK(present.family_of("ann") == family(3));
  CHECK(present.last() == family(3));
  CHECK(present.names(space::fields, family(1)).empty());
  CHECK(present.names(space::fields, family(2)) == "card;");
  CHECK(present.names(space::fields, family(3)) == "mail;");
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: a small hash is a family below its format level") {
  const auto small = row{redis::small_hash_row, 0, 99, "\001a\001x\001b\001y"};
  backup.all[{space::keys, "ann"}] = backup.all[{space::keys, "eve"}] = small;
  backup.put_hash("bob", 7, "card");
  present.put_hash("ann", 1, "phone");
  format = 2;
  restore();
  CHECK(present.family_of("bob") == family(2));
  CHECK(present.family_of("ann") == family(3));
  CHECK(present.family_of("eve") == family(4));
  CHECK(present.last() == family(4));
  CHECK(present.all.at({space::keys, "eve"}).expire_at_ms == 99);
  auto live = redis::live_rows{present, slot{1}, 0};
  const auto hash = redis::stored_hash{live, "eve"};
  CHECK(hash.all_names() == std::vector<std::string_view>{"a", "b"});
  CHECK(hash.find("b") == "y");
  format = 3;
  restore();
  CHECK(present.all.at({space::keys, "eve"}) == small);
  CHECK(present.names(space::fields, family(4)).empty());
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: a string ends the hash that it replaces") {
  backup.put(space::keys, "ann", "text");
  present.put_hash("ann", 4, "phone");
  restore();
  CHECK(present.names(space::fields) == "last;");
  CHECK(present.last() == family(4));
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: a row last that was set back is not believed") {
  backup.put_hash("ann", 1, "mail");
  present.put_hash("bob", 2, "card");
  present.put(space::fields, "last", family(1));
  restore();
  CHECK(present.family_of("ann") == family(3));
}

TEST_CASE(
  "slot_restore: after any one write, no family is above last, and a repeat is whole") {
  for (auto i = std::size_t{0}; i < 5; ++i) {
    auto x = restored_slot{};
    x.backup.put_hash("ann", 7, "mail");
    x.backup.put_hash("eve", 9, "name");
    x.present.put_hash("ann", 1, "phone");
    const auto writes = x.plan();
    REQUIRE(writes.size() == 5);
    x.present.apply(writes[i]);
    CHECK(x.present.last() == family(i == 0 ? 1 : 3));
    x.restore();
    CHECK(x.present.names(space::fields, x.present.family_of("ann")) == "mail;");
    CHECK(x.present.names(space::fields, x.present.family_of("eve")) == "name;");
    CHECK(x.present.all.size() == 5);
  }
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: an entity loses what the backup does not have") {
  const auto item = state_key({"mall.Inventory", "item"});
  const auto other = state_key({"mall.Inventory", "item2"});
  backup.put(space::app, item, "old");
  backup.put(space::app, item + "ra", "order");
  for (const auto& entity : {item, other}) {
    present.put(space::app, entity, "new");
    present.put(space::app, entity + "rb", "order");
    present.put(space::outbox, entity + "m1", "message");
  }
  restore();
  CHECK(present.names(space::app, item) == ";ra;");
  CHECK(present.names(space::outbox, item).empty());
  CHECK(present.names(space::app, other) == ";rb;");
  CHECK(present.names(space::outbox, other) == "m1;");
}

TEST_CASE_FIXTURE(restored_slot, "slot_restore: messages keep their order") {
  const auto item = state_key({"mall.Inventory", "item"});
  backup.put(space::app, item, "old");
  backup.all[{space::outbox, item + "ma"}] = {0, 90, 0, encode({.order = {0, 2}})};
  backup.all[{space::outbox, item + "mb"}] = {0, 90, 0, encode({.order = {0, 1}})};
  backup.all[{space::outbox, item + "mc"}] = {0, 95, 0, encode({.order = {80, 7}})};
  present.put(space::outbox, "r" + item + "md", "a later message that has failed");
  restore();
  const auto order = [&](const std::string& name) {
    return order_of(
      *decode_message(present.all.at({space::outbox, item + name}).bytes), 5);
  };
  CHECK(order("mc") < order("mb"));
  CHECK(order("mb") < order("ma"));
  CHECK(order("ma") < message_order{2, 1}); // Of the first write of a new cluster.
  CHECK(present.names(space::outbox, "r").empty());
}

TEST_CASE_FIXTURE(restored_slot, "slot_restore: a job loses the messages of later runs") {
  backup.put(space::outbox, "ja/b", "job");
  present.put(space::outbox, "ma/b/1790000000000", "message");
  present.put(space::outbox, "ma/b/1790000000000/2", "message");
  present.put(space::outbox, "ma/1790000000000", "message");
  restore();
  CHECK(present.names(space::outbox) == "ja/b;ma/1790000000000;");
}

TEST_CASE_FIXTURE(
  restored_slot, "slot_restore: only the replies of entities live longer") {
  const auto reply = state_key({"mall.Inventory", "item"}) + "c1";
  backup.all[{space::app, reply}] = {0, 0, 100, "r"};
  backup.all[{space::keys, reply}] = {1, 0, 100, "text"};
  restore();
  CHECK(present.all.at({space::app, reply}).expire_at_ms == 5'000);
  CHECK(present.all.at({space::keys, reply}).expire_at_ms == 100);
}

TEST_CASE_FIXTURE(restored_slot, "slot_restore: the first write that fails ends it") {
  backup.put(space::keys, "a", "1");
  backup.put(space::keys, "b", "2");
  auto write_count = 0;
  const auto result
    = restore_slot({slot{1}, &backup, &present, 0, 1}, [&](const std::vector<effect>&) {
        ++write_count;
        return fail(ec::busy, "no room");
      });
  CHECK(!result);
  CHECK(write_count == 1);
}

} // namespace troupe::router::test
