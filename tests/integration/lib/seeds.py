"""The seed of a script's generated input: the variable SEED, or else the turn (tests/turn.py).

The import prints how to repeat the run."""

import turn

SEED = turn.seed()
