"""The second and the third migration change tables that have rows."""
