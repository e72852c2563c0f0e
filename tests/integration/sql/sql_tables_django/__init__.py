"""A Django app whose customers and orders are split by a key."""
