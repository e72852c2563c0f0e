// The mall: troupe with a shop's services, and a sale to try them.
#include "apps/entry/entry.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/mall/sale.hpp"
#include "apps/mall/sale_simulation.hpp"
#include "apps/mall/services.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace {

using namespace troupe;

apps::app_command sale_command(mall::sale_options& x) {
  return {
    .name = "sale",
    .about = "sell to many buyers at once, then check the books",
    .flags = {
      {"--connect", "HOST:PORT", "a node's link address", &x.connect},
      {"--buyers", "N", "who buy at the same time", &x.buyer_count},
      {"--items", "N", "different things on sale", &x.item_count},
      {"--stock", "N", "pieces of every other item; the rest has plenty", &x.scarce_count},
      {"--seconds", "N", "how long the sale lasts", &x.length_seconds},
      {"--seed", "N", "names the items, chooses what is bought; 0 draws one", &x.seed},
      {"--journal", "FILE", "where the orders are noted", &x.journal},
    },
    .run = [&x] { return mall::run_sale(x); },
  };
}

apps::app_command check_command(mall::check_options& x) {
  return {
    .name = "check",
    .about = "read back what a sale's journal says, and compare",
    .flags = {
      {"--connect", "HOST:PORT", "a node's link address", &x.connect},
      {"--journal", "FILE", "what the sale has noted", &x.journal},
    },
    .run = [&x] { return mall::run_check(x); },
  };
}

std::unique_ptr<lab::workload> sale_and_gifts(lab::stage& on) {
  auto all = std::vector<std::unique_ptr<lab::workload>>{};
  all.push_back(std::make_unique<mall::sale_simulation>(on));
  all.push_back(mall::gifts()(on));
  return lab::group_workloads(std::move(all));
}

} // namespace

int main(int argc, char** argv) {
  auto sale = mall::sale_options{};
  auto check = mall::check_options{};
  return apps::run(
    argc, argv,
    {.name = "mall",
     .services = mall::inventory_and_shop(),
     .commands = {sale_command(sale), check_command(check)},
     .workload = sale_and_gifts});
}
