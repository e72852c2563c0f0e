// RocksDB calls functions of `std::string` that our optimised sources inline. The linker would
// give it the copies of `COLD` sources, which are not optimised. These come first.
#include <string>

template class std::basic_string<char>;
