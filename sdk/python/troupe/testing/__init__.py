"""Runs services and entities in a test, without nodes."""

from .cluster import Cluster
from .seeds import SeedFailed, check_seeds

__all__ = ["Cluster", "SeedFailed", "check_seeds"]
