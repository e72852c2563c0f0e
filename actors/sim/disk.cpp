#include "actors/sim/disk.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::sim {

namespace {

using sector = std::array<std::byte, sector_bytes>;

std::string leaf_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

error not_found(const std::string& path) {
  return fail(ec::not_found, path + " does not exist on the simulated disk");
}

class drawn_survivors final : public survivors {
public:
  explicit drawn_survivors(random_source* random) : random_{random} {}

  std::size_t names(std::size_t count) override {
    return count == 0 ? 0 : random_->between(0, count);
  }

  std::uint64_t length(std::uint64_t durable, std::uint64_t present) override {
    return random_->chance(0.5) ? durable : present;
  }

  std::size_t bytes(byte_view, byte_view present) override {
    // Keep, lose or tear the sector.
    auto fate = random_->below(3);
    return fate == 0   ? present.size()
           : fate == 1 ? 0
                       : random_->below(present.size() + 1);
  }

private:
  random_source* random_;
};

} // namespace

/// A file or a directory.
struct memory_disk::node {
  bool is_directory = false;

  // For files: the content, and the parts of it that are not durable.
  byte_buffer data;
  std::uint64_t durable_size = 0;
  std::map<std::uint64_t, sector> unsynced; ///< Sector number to durable content.
  std::map<std::uint64_t, sector>
    dropped; ///< The same, of those that no sync will write.

  // For directories: the content, the durable content, and the changes between them.
  using entries = std::map<std::string, std::shared_ptr<node>>;
  using change = std::vector<std::pair<std::string, std::shared_ptr<node>>>;
  entries names;
  entries durable_names;
  std::vector<change> journal;

  using copies = std::map<std::shared_ptr<node>, std::shared_ptr<node>>;

  /// Returns the copy of `x`, which may be null. Makes each copy once.
  static std::shared_ptr<node> copy(const std::shared_ptr<node>& x, copies& made) {
    if (!x)
      return nullptr;
    auto& result = made[x];
    if (result)
      return result;
    result = std::make_shared<node>(*x);
    for (auto* all : {&result->names, &result->durable_names})
      for (auto& [name, child] : *all)
        child = copy(child, made);
    for (auto& names_changed : result->journal)
      for (auto& [name, child] : names_changed)
        child = copy(child, made);
    return result;
  }

  /// Saves the durable content of the sectors in [from, to) before their first change.
  void touch(std::uint64_t from, std::uint64_t to) {
    for (auto i = from / sector_bytes; i * sector_bytes < to; ++i) {
      auto old = sector{};
      auto begin = i * sector_bytes;
      if (begin < data.size())
        std::copy_n(
          data.begin() + static_cast<std::ptrdiff_t>(begin),
          std::min<std::size_t>(sector_bytes, data.size() - begin), old.begin());
      unsynced.insert(dropped.extract(i));
      unsynced.try_emplace(i, old);
    }
  }

  [[nodiscard]] std::uint64_t used_bytes() const {
    auto result = std::uint64_t{data.size()};
    for (const auto& x : names)
      result += x.second->used_bytes();
    return result;
  }

  void make_durable() {
    durable_size = data.size();
    unsynced.clear();
  }

  /// Makes the sectors in [from, to) durable.
  void make_durable(std::uint64_t from, std::uint64_t to) {
    durable_size = std::max(durable_size, to);
    unsynced.erase(
      unsynced.lower_bound(from / sector_bytes),
      unsynced.lower_bound((to + sector_bytes - 1) / sector_bytes));
  }

  static void apply(entries& target, const change& c) {
    for (const auto& [name, what] : c) {
      if (what)
        target[name] = what;
      else
        target.erase(name);
    }
  }

  void change_names(change c) {
    apply(names, c);
    journal.push_back(std::move(c));
  }

  void lose_power(survivors& kept) {
    if (is_directory)
      lose_names(kept);
    else
      lose_sectors(kept);
  }

private:
  void lose_names(survivors& kept) {
    auto kept_count = kept.names(journal.size());
    for (std::size_t i = 0; i < kept_count; ++i)
      apply(durable_names, journal[i]);
    names = durable_names;
    journal.clear();
    for (const auto& [name, child] : names)
      child->lose_power(kept);
  }

  void lose_sectors(survivors& kept) {
    auto full_size = std::max<std::uint64_t>(durable_size, data.size());
    auto size = kept.length(durable_size, data.size());
    unsynced.merge(dropped);
    if (!unsynced.empty())
      full_size = std::max(full_size, (unsynced.rbegin()->first + 1) * sector_bytes);
    data.resize(static_cast<std::size_t>(full_size));
    for (const auto& [number, old] : unsynced) {
      auto* at = data.data() + number * sector_bytes;
      auto length
        = std::min<std::uint64_t>(sector_bytes, full_size - number * sector_bytes);
      auto durable = byte_view{old}.first(static_cast<std::size_t>(length));
      auto kept_bytes = kept.bytes(durable, {at, durable.size()});
      std::copy_n(durable.data() + kept_bytes, length - kept_bytes, at + kept_bytes);
    }
    data.resize(static_cast<std::size_t>(size));
    make_durable();
  }
};

namespace {

class memory_file final : public disk_file {
public:
  memory_file(memory_disk* owner, std::shared_ptr<memory_disk::node> file)
      : owner_{owner}, file_{std::move(file)} {}

  error write(std::uint64_t offset, byte_view bytes) override {
    if (auto failure = owner_->count_change())
      return failure;
    auto end = offset + bytes.size();
    auto old_size = file_->data.size();
    if (auto failure = owner_->check_room(old_size, end))
      return failure;
    file_->touch(std::min<std::uint64_t>(offset, old_size), end);
    if (end > old_size)
      file_->data.resize(static_cast<std::size_t>(end));
    std::copy(
      bytes.begin(), bytes.end(),
      file_->data.begin() + static_cast<std::ptrdiff_t>(offset));
    return {};
  }

  [[nodiscard]] expected<std::size_t>
  read(std::uint64_t offset, std::span<std::byte> out) const override {
    const auto& data = file_->data;
    if (offset >= data.size())
      return std::size_t{0};
    auto length = std::min<std::size_t>(out.size(), data.size() - offset);
    std::copy_n(data.begin() + static_cast<std::ptrdiff_t>(offset), length, out.begin());
    return length;
  }

  [[nodiscard]] expected<std::uint64_t> size() const override {
    return file_->data.size();
  }

  error truncate(std::uint64_t size) override {
    if (auto failure = owner_->count_change())
      return failure;
    auto old_size = file_->data.size();
    if (auto failure = owner_->check_room(old_size, size))
      return failure;
    file_->touch(
      std::min<std::uint64_t>(size, old_size), std::max<std::uint64_t>(size, old_size));
    file_->data.resize(static_cast<std::size_t>(size));
    return {};
  }

  error sync() override {
    if (auto failure = begin_sync())
      return failure;
    file_->make_durable();
    return {};
  }

  error write_durably(std::uint64_t offset, byte_view bytes) override {
    if (auto failure = write(offset, bytes))
      return failure;
    if (auto failure = begin_sync())
      return failure;
    file_->make_durable(offset, offset + bytes.size());
    return {};
  }

private:
  error begin_sync() {
    if (auto failure = owner_->count_change())
      return failure;
    auto failure = owner_->count_sync();
    if (failure)
      file_->dropped.merge(file_->unsynced);
    return failure;
  }

  memory_disk* owner_;
  std::shared_ptr<memory_disk::node> file_;
};

} // namespace

memory_disk::memory_disk() { wipe(); }

memory_disk::memory_disk(const memory_disk& other)
    : troupe::disk{}, changes_left_{other.changes_left_}, files_max_{other.files_max_},
      has_failed_{other.has_failed_}, fails_next_sync_{other.fails_next_sync_},
      sync_count_{other.sync_count_} {
  // A file may have several names: the present, the durable, and those in between.
  auto made = node::copies{};
  root_ = node::copy(other.root_, made);
}

memory_disk::~memory_disk() = default;

void memory_disk::roll_back(const memory_disk& earlier) {
  auto made = node::copies{};
  root_ = node::copy(earlier.root_, made);
}

void memory_disk::wipe() {
  root_ = std::make_shared<node>();
  root_->is_directory = true;
}

void memory_disk::leave_free(std::uint64_t bytes) {
  files_max_ = root_->used_bytes() + bytes;
}

expected<disk_space> memory_disk::space() {
  const auto used = root_->used_bytes();
  const auto limit = files_max_.value_or(capacity_bytes);
  return disk_space{.bytes = capacity_bytes, .free_bytes = limit - std::min(limit, used)};
}

error memory_disk::check_room(std::uint64_t old_size, std::uint64_t size) const {
  if (
    !files_max_ || size <= old_size
    || root_->used_bytes() + size - old_size <= *files_max_)
    return {};
  return fail(ec::system, "no space left on the simulated disk");
}

error memory_disk::count_change() {
  if (!changes_left_)
    return {};
  has_failed_ = *changes_left_ == 0;
  if (has_failed_)
    return fail(ec::system, "simulated disk failure");
  --*changes_left_;
  return {};
}

error memory_disk::count_sync() {
  ++sync_count_;
  return std::exchange(fails_next_sync_, false) ? fail(ec::system, "simulated I/O error")
                                                : error{};
}

std::shared_ptr<memory_disk::node> memory_disk::find(const std::string& path) const {
  auto result = root_;
  for (std::size_t from = 0; from < path.size();) {
    auto to = std::min(path.find('/', from), path.size());
    if (!result->is_directory)
      return nullptr;
    auto i = result->names.find(path.substr(from, to - from));
    if (i == result->names.end())
      return nullptr;
    result = i->second;
    from = to + 1;
  }
  return result;
}

expected<std::unique_ptr<disk_file>> memory_disk::open(const std::string& path) {
  auto found = find(path);
  if (!found || found->is_directory)
    return not_found(path);
  return std::unique_ptr<disk_file>{std::make_unique<memory_file>(this, found)};
}

expected<std::unique_ptr<disk_file>> memory_disk::create(const std::string& path) {
  auto parent = find(parent_of(path));
  if (!parent)
    return not_found(parent_of(path));
  if (auto failure = count_change())
    return failure;
  auto made = std::make_shared<node>();
  parent->change_names({{leaf_of(path), made}});
  return std::unique_ptr<disk_file>{std::make_unique<memory_file>(this, made)};
}

error memory_disk::rename(const std::string& from, const std::string& to) {
  TROUPE_ASSERT(parent_of(from) == parent_of(to));
  auto what = find(from);
  if (!what)
    return not_found(from);
  if (auto failure = count_change())
    return failure;
  find(parent_of(from))->change_names({{leaf_of(from), nullptr}, {leaf_of(to), what}});
  return {};
}

error memory_disk::remove(const std::string& path) {
  if (auto failure = count_change())
    return failure;
  if (find(path))
    find(parent_of(path))->change_names({{leaf_of(path), nullptr}});
  return {};
}

error memory_disk::make_directory(const std::string& path) {
  if (find(path))
    return {};
  auto parent = find(parent_of(path));
  if (!parent)
    return not_found(parent_of(path));
  if (auto failure = count_change())
    return failure;
  auto made = std::make_shared<node>();
  made->is_directory = true;
  parent->change_names({{leaf_of(path), made}});
  return {};
}

expected<std::vector<std::string>> memory_disk::list(const std::string& path) {
  auto found = find(path);
  if (!found || !found->is_directory)
    return not_found(path);
  auto result = std::vector<std::string>{};
  for (const auto& [name, child] : found->names)
    result.push_back(name);
  return result;
}

error memory_disk::sync_directory(const std::string& path) {
  auto found = find(path);
  if (!found)
    return not_found(path);
  if (auto failure = count_change())
    return failure;
  found->durable_names = found->names;
  found->journal.clear();
  return {};
}

void memory_disk::power_loss(random_source& random) {
  auto drawn = drawn_survivors{&random};
  power_loss(drawn);
}

void memory_disk::power_loss(survivors& kept) { root_->lose_power(kept); }

void memory_disk::flip_bit(const std::string& path, std::uint64_t offset, unsigned bit) {
  auto found = find(path);
  TROUPE_ASSERT(found && offset < found->data.size());
  found->data[static_cast<std::size_t>(offset)] ^= static_cast<std::byte>(1U << bit);
}

} // namespace troupe::sim
