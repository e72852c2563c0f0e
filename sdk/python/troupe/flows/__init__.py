"""The runtime of flows, which docs/internals/formats/flows.md specifies."""
