"""Sends the same random commands to troupe and to Redis; see redis_comparison_test.py."""
