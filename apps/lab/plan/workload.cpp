#include "apps/lab/plan/workload.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::lab {

namespace {

class workload_group final : public workload {
public:
  explicit workload_group(std::vector<std::unique_ptr<workload>> all)
      : all_{std::move(all)} {}

  void start() override { std::ranges::for_each(all_, &workload::start); }
  void await_progress(std::function<void()> done) override {
    const auto open_count = std::make_shared<std::size_t>(all_.size());
    for (const auto& x : all_)
      x->await_progress([open_count, done] {
        if (--*open_count == 0)
          done();
      });
  }
  void stop() override { std::ranges::for_each(all_, &workload::stop); }
  void check() override { std::ranges::for_each(all_, &workload::check); }

  [[nodiscard]] bool failed() const override {
    return std::ranges::any_of(all_, &workload::failed);
  }
  [[nodiscard]] bool idle() const override {
    return failed() || std::ranges::all_of(all_, &workload::idle);
  }
  [[nodiscard]] bool checked() const override {
    return failed() || std::ranges::all_of(all_, &workload::checked);
  }

  [[nodiscard]] std::vector<std::string> violations() const override {
    auto result = std::vector<std::string>{};
    for (const auto& x : all_)
      if (x->failed() || x->checked())
        std::ranges::copy(x->violations(), std::back_inserter(result));
    return result;
  }

  [[nodiscard]] std::uint64_t acked_count() const override {
    auto result = std::uint64_t{0};
    for (const auto& x : all_) {
      if (x->acked_count() == 0)
        return 0;
      result += x->acked_count();
    }
    return result;
  }

  [[nodiscard]] duration extra_time() const override {
    auto result = duration{};
    for (const auto& x : all_)
      result = std::max(result, x->extra_time());
    return result;
  }

private:
  std::vector<std::unique_ptr<workload>> all_;
};

} // namespace

std::unique_ptr<workload> group_workloads(std::vector<std::unique_ptr<workload>> all) {
  return std::make_unique<workload_group>(std::move(all));
}

} // namespace troupe::lab
