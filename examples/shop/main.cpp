// A shop for a flash sale. docs/start/shop.md says how to run it.
#include "shop_services.hpp"

int main(int argc, char** argv) {
  auto app = troupe::app{"shop"};
  shop::serve_all(app);
  return app.run(argc, argv);
}
