#include "storage/replica/direct_reads.hpp"

#include "actors/base/metrics.hpp"
#include "storage/replica/row_index.hpp"

namespace troupe::storage {

namespace {

/// Whether the records up to `commit` certainly include what the client has seen. For a record
/// of another epoch, only the replica knows.
bool has_seen_at_most(const read_terms& terms, const position& commit) {
  return terms.level == read_level::any || terms.seen == position{}
         || (terms.seen.at == commit.at && terms.seen.seq <= commit.seq);
}

} // namespace

read_batch::~read_batch() {
  for (const auto& x : tallies_)
    if (x.metric != nullptr)
      x.metric->add(x.count);
}

void read_batch::prefetch(std::span<wanted_row> rows) const {
  if (rows.size() < 2)
    return; // There is nothing else to do while the row is fetched.
  for (auto& x : rows) {
    const auto* permit = x.from != nullptr ? x.from->permit() : nullptr;
    x.index = permit != nullptr ? permit->rows.get() : nullptr;
    if (x.index == nullptr)
      continue;
    x.hash = x.index->hash_of(x.in, x.key);
    x.index->prefetch_cell(x.hash);
  }
  for (const auto& x : rows)
    if (x.index != nullptr)
      x.index->prefetch_block(x.hash);
}

void read_batch::count(const read_permit& of) {
  auto& x = tallies_[of.shard.value() % tallies_.size()];
  if (x.metric != of.reads) {
    if (x.metric != nullptr)
      x.metric->add(x.count);
    x = {of.reads, 0};
  }
  ++x.count;
}

direct_rows::direct_rows(
  read_batch& batch, const wanted_row& first, const read_terms& terms)
    : batch_{&batch}, first_{first} {
  const auto* permit = first.from != nullptr ? first.from->permit() : nullptr;
  if (permit == nullptr || terms.level == read_level::master)
    return;
  commit_ = permit->commit.load();
  if (
    batch.now_ < permit->lease_end.load() && batch.trust_ >= permit->trust_min
    && permit->serves(first.in.slot) && has_seen_at_most(terms, {permit->at, commit_}))
    permit_ = permit;
}

std::optional<position> direct_rows::finish() {
  if (lacks_rows_)
    return std::nullopt;
  batch_->count(*permit_);
  return position{permit_->at, commit_};
}

bool direct_rows::has_time(duration ahead) const {
  lacks_rows_ = lacks_rows_ || !batch_->budget_.allows(ahead, permit_->budget);
  return !lacks_rows_;
}

void direct_rows::prefetch(
  slot_space in, std::string_view prefix,
  std::span<const std::string_view> suffixes) const {
  permit_->rows->prefetch(in, prefix, suffixes);
}

std::optional<row> direct_rows::get(slot_space in, std::string_view key) const {
  const auto found = look_up(in, key);
  return found ? std::optional{found->copy()} : std::nullopt;
}

std::optional<row_ref>
direct_rows::read(slot_space in, std::string_view key, row_copies& /*copies*/) const {
  return look_up(in, key);
}

std::optional<row_ref> direct_rows::look_up(slot_space in, std::string_view key) const {
  const auto& index = *permit_->rows;
  const auto is_hashed = first_.index == &index && in == first_.in
                         && key.data() == first_.key.data()
                         && key.size() == first_.key.size();
  const auto* found
    = index.find(is_hashed ? first_.hash : index.hash_of(in, key), in, key);
  if (const auto family = family_with(in, key); !family.empty() && found != nullptr) {
    const auto* mark = index.find({in.slot, family_marks}, family);
    if (mark == nullptr || found->at() < mark->at())
      found = nullptr;
  }
  if (found == nullptr || found->at() > commit_) {
    lacks_rows_ = true;
    return std::nullopt;
  }
  return found->value();
}

} // namespace troupe::storage
