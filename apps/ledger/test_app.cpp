#include "apps/ledger/test_app.hpp"

#include "apps/kit/app_services.hpp"
#include "apps/ledger/entry_maker.hpp"
#include "apps/ledger/load.hpp"
#include "apps/ledger/rota.hpp"
#include "apps/ledger/services.hpp"
#include "apps/ledger/shop.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::ledger {

namespace {

constexpr auto features_of_books
  = std::array{features::entities, features::messages, features::timers, features::jobs};

} // namespace

apps::app with_test_app(apps::app program) {
  // A run has only the services that its focus uses. Its workload is made before its nodes start.
  const auto makers = std::make_shared<std::vector<service_adder>>();
  const auto seen = std::make_shared<witness>();
  const auto shop_books = std::make_shared<shop::audit>();

  auto& app = program.test_app;
  app.features.assign(features_of_books.begin(), features_of_books.end());
  app.features.emplace_back(features::flows);
  app.services = [makers](const apps::service_environment& node) {
    auto all = troupe::app{"ledger"};
    for (const auto& add : *makers)
      add(all, node);
    return apps::services_of(all)(node);
  };
  app.workload = [makers, seen, shop_books](lab::stage& on) {
    auto loads = std::vector<std::unique_ptr<lab::workload>>{};
    makers->clear();
    if (std::ranges::any_of(features_of_books, [&](auto x) { return on.uses(x); })) {
      *seen = witness{&on};
      makers->push_back(services(seen));
      loads.push_back(make_load(on, *seen));
    }
    if (on.uses(features::flows)) {
      *shop_books = shop::audit{&on};
      makers->push_back(shop::services(shop_books));
      loads.push_back(shop::make_load(on, *shop_books));
    }
    if (on.uses(features::jobs)) {
      const auto rota_records = std::make_shared<rota::records>();
      makers->push_back(rota::services(rota_records));
      loads.push_back(rota::make_load(on, *rota_records, *seen));
    }
    return lab::group_workloads(std::move(loads));
  };
  return program;
}

} // namespace troupe::ledger
