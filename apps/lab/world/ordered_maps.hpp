/// Keeps Protobuf's map fields from making two simulations with the same random seed differ.
#pragma once

namespace troupe::lab {

/// From now on, this process serialises the entries of maps in the order of their keys. Protobuf
/// otherwise takes their order from the processor's clock.
void serialise_maps_in_order();

} // namespace troupe::lab
