// Reads backups back from the store, so that no pruning leaves only damaged ones.
#include "actors/base/sip_hash.hpp"
#include "storage/repository/series.hpp"

#include <map>
#include <utility>

namespace troupe::storage {

namespace {

class series_verifier {
public:
  series_verifier(const repository& in, const backup_run& run)
      : own_{in, run.cluster_id}, new_{run.name, run.cluster_id} {}

  expected<series_damage> run(const std::vector<stored_shard>& shards) {
    for (const auto& x : shards)
      if (auto why = note(new_.name, check_new(x)))
        return why;
    const auto lists = own_.lists();
    if (!lists)
      return lists.error();
    const auto& listed = lists->complete;
    if (!listed.empty()) { // A name has a random part.
      const auto& sample = listed[sip_hash({}, new_.name) % listed.size()].text;
      if (auto why = note(sample, check_listed(sample)))
        return why;
    }
    if (damaged_.empty() && lists->damaged.empty())
      return series_damage{};
    for (const auto& x : listed)
      if (auto why = note(x.text, check_listed(x.text)))
        return why;
    return update_marks(listed);
  }

private:
  /// Remembers damage, and returns other errors. A backup of a later version cannot be judged.
  error note(const std::string& backup, const error& why) {
    if (why == ec::corrupt)
      damaged_.emplace(backup, why);
    return is_damage(why) ? error{} : why;
  }

  error check_new(const stored_shard& x) {
    const auto index = own_.read_index(new_.name, x);
    if (auto why = index ? verify_shard(own_.in(), new_, x) : index.error())
      return why;
    for (const auto& piece : own_.pieces_of(*index, x.shard))
      pieces_.emplace(piece.first, error{});
    return {};
  }

  error check_listed(const std::string& backup) {
    const auto list = own_.read_list(backup);
    if (!list)
      return list.error();
    for (const auto& x : list->shards) {
      const auto index = own_.read_index(backup, x);
      if (!index)
        return index.error();
      for (const auto& piece : own_.pieces_of(*index, x.shard))
        if (auto why = check_piece(piece.first))
          return why;
    }
    return {};
  }

  error check_piece(const std::string& name) {
    if (!pieces_.contains(name)) {
      const auto content = own_.read(name);
      pieces_[name] = content ? error{} : content.error();
    }
    return pieces_.at(name);
  }

  expected<series_damage> update_marks(const std::vector<backup_name>& checked) {
    const auto lists = own_.lists(); // A backup that was pruned meanwhile is not damaged.
    if (!lists)
      return lists.error();
    auto result = series_damage{.spoils_run = damaged_.contains(new_.name)};
    if (result.spoils_run)
      result.first = damaged_.at(new_.name);
    for (const auto& x : checked) {
      const auto is_damaged
        = damaged_.contains(x.text) && has_name(lists->complete, x.text);
      if (is_damaged != has_name(lists->damaged, x.text))
        if (auto why = set_mark(x.text, is_damaged))
          return why;
      if (is_damaged)
        result.backups.push_back(x.text);
      if (is_damaged && !result.first)
        result.first = damaged_.at(x.text);
    }
    return result;
  }

  [[nodiscard]] error set_mark(const std::string& backup, bool is_damaged) const {
    if (!is_damaged)
      return own_.in().store->remove(own_.damaged_mark_of(backup));
    const auto written = own_.write(own_.damaged_mark_of(backup), {});
    return written ? error{} : written.error();
  }

  series own_;
  backup_list new_;
  std::map<std::string, error> pieces_;  // Those that were read. Backups share most.
  std::map<std::string, error> damaged_; // By backup.
};

} // namespace

expected<series_damage> verify_series(
  const repository& in, const backup_run& run, const std::vector<stored_shard>& shards) {
  return series_verifier{in, run}.run(shards);
}

} // namespace troupe::storage
