#include "apps/lab/world/ordered_maps.hpp"

#include <google/protobuf/io/coded_stream.h>

// The switch for a whole process is private. Protobuf declares this function as its friend, and
// leaves the definition to test programs.
// NOLINTNEXTLINE(readability-identifier-naming)
void google::protobuf::internal::MapTestForceDeterministic() {
  io::CodedOutputStream::SetDefaultSerializationDeterministic();
}

namespace troupe::lab {

void serialise_maps_in_order() {
  google::protobuf::internal::MapTestForceDeterministic();
}

} // namespace troupe::lab
