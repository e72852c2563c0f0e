#include "apps/kit/service_object.hpp"
#include "apps/ledger/entries.hpp"
#include "apps/ledger/rota.hpp"

#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <ledger_rota.troupe.h>

namespace troupe::ledger::rota {

namespace {

using v1::Duty;

struct rota_tools {
  std::shared_ptr<records> all;
};

wall_point due_time_of(const Duty& x) {
  return wall_point{std::chrono::milliseconds{x.due_ms()}};
}

class shift final : public v1::Shift {
public:
  explicit shift(const rota_tools& with) : all_{*with.all} {}

private:
  result<Duty> Work(const Duty& x) override {
    auto& record = all_.by_name.at(x.job());
    const auto run = std::string{attached().at("job-run")};
    auto done = x;
    done.set_due_ms(std::stoll(run.substr(run.rfind('/') + 1)));
    const auto due = due_time_of(done);
    if (due < record.accepted_from || due > record.accepted_until)
      return fail(code::busy, "the job has come far enough");
    if (record.failure_count > 0) {
      const auto refuses = --record.failure_count % 2 == 0 && record.may_refuse;
      return fail(refuses ? refusal_code : code::busy, "the job asks for this");
    }
    done.set_number(last_->number() + 1);
    last_.change() = done;
    later(clerk_.Count(done));
    return Duty{};
  }

  records& all_;
  state<Duty> last_{*this};
  v1::Clerk::client clerk_{*this};
};

class clerk final : public v1::Clerk {
public:
  explicit clerk(const rota_tools& with) : all_{*with.all} {}

private:
  result<Duty> Count(const Duty& x) override {
    auto& counted = all_.by_name.at(x.job()).counted;
    if (counted.emplace(due_time_of(x), x.number()).first->second != x.number())
      all_.violation
        = fmt::format("jobs: the run {}/{} has counted twice", x.job(), x.due_ms());
    return Duty{};
  }

  records& all_;
};

} // namespace

service_adder services(std::shared_ptr<records> all) {
  return [with = rota_tools{std::move(all)}](
           app& served, const apps::service_environment& /*node*/) {
    with.all->has_services = true;
    served.serve<shift>(with).serve<clerk>(with);
  };
}

} // namespace troupe::ledger::rota
