#include "apps/entry/entry.hpp"
#include "apps/ledger/test_app.hpp"

int main(int argc, char** argv) {
  return troupe::apps::run(argc, argv, troupe::ledger::with_test_app({"troupe"}));
}
