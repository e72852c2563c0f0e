"""The seed of a script's generated input: the variable SEED, or else the turn (tests/turn.py).

The import prints how to repeat the run."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
import turn  # noqa: E402

SEED = turn.seed()
