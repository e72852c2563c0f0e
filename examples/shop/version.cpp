#include <string>

#ifndef SHOP_VERSION
#  define SHOP_VERSION "1"
#endif

namespace shop {

std::string version() { return SHOP_VERSION; }

} // namespace shop
