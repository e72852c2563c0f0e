#!/usr/bin/env python3
"""Compares the due times of random cron expressions with those of python3-croniter.

    compare_with_croniter.py CRON_TIMES [COUNT [SEED]]

CRON_TIMES is the program of cron_times.cpp. Where both differ, a plain search through all minutes
decides who follows crontab(5), and croniter's mistake must be one of KNOWN."""

import random
import subprocess
import sys
from collections import Counter
from datetime import datetime, timedelta

from croniter import croniter

EPOCH = datetime(1970, 1, 1)
LIMITS = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 6))
YEARS = 50  # No expression that occurs pauses for longer.
KNOWN = {
    "takes a list of all weekdays for *": lambda fields: len(numbers(fields[4], 4)) == 7,
    "takes a list of all days for *": lambda fields: len(numbers(fields[2], 2)) == 31,
    "misses that the weekday is enough if no month has the day":
        lambda fields: min(numbers(fields[2], 2)) > 28,
}


def random_field(draw, low, high, of_day):
    kind = draw.random()
    if kind < 0.35:
        return "*"
    if kind < 0.5 and not of_day:
        return f"*/{draw.randint(1, high // 2)}"
    return ",".join(random_item(draw, low, high) for _ in range(draw.randint(1, 3)))


def random_item(draw, low, high):
    first = draw.randint(low, high)
    last = draw.randint(first, high)
    return draw.choice((f"{first}", f"{first}", f"{first}-{last}",
                        f"{first}-{last}/{draw.randint(1, 7)}"))


def numbers(field, which):
    """What a field matches."""
    low, high = LIMITS[which]
    result = set()
    for item in field.split(","):
        span, _, step = item.partition("/")
        first, _, last = (f"{low}-{high}" if span == "*" else span).partition("-")
        result.update(range(int(first), int(last or first) + 1, int(step or 1)))
    return result


def by_croniter(begin, expression):
    times = croniter(expression, EPOCH + timedelta(minutes=begin), max_years_between_matches=YEARS)
    try:
        return " ".join(str((times.get_next(datetime) - EPOCH) // timedelta(minutes=1))
                        for _ in range(3))
    except ValueError:
        return "none"


def by_search(begin, expression):
    """As crontab(5) says: if the day and the weekday are restricted, one of them is enough."""
    fields = expression.split()
    minutes, hours, days, months, weekdays = (numbers(x, i) for i, x in enumerate(fields))
    either = not fields[2].startswith("*") and not fields[4].startswith("*")
    found = []
    first = EPOCH + timedelta(minutes=begin)
    for day in range(YEARS * 366):
        date = first.replace(hour=0, minute=0) + timedelta(days=day)
        matching = (date.day in days, date.isoweekday() % 7 in weekdays)
        if date.month not in months or not (any(matching) if either else all(matching)):
            continue
        times = (date.replace(hour=hour, minute=minute)
                 for hour in sorted(hours) for minute in sorted(minutes))
        found += [time for time in times if time > first][:3]
        if len(found) >= 3:
            return " ".join(str((x - EPOCH) // timedelta(minutes=1)) for x in found[:3])
    return "none"


def main():
    program = sys.argv[1]
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 4000
    draw = random.Random(int(sys.argv[3]) if len(sys.argv) > 3 else 7)
    cases = [(draw.randint(0, 365 * 24 * 60 * 60),
              " ".join(random_field(draw, *limits, i in (2, 4)) for i, limits in enumerate(LIMITS)))
             for _ in range(count)]
    text = "".join(f"{begin}\t{expression}\n" for begin, expression in cases)
    ours = subprocess.run([program], input=text, capture_output=True, text=True,
                          check=True).stdout.splitlines()
    assert len(ours) == count, f"{len(ours)} answers to {count} expressions"
    reasons = Counter()
    wrong = []
    for (begin, expression), our in zip(cases, ours):
        other = by_croniter(begin, expression)
        if our == other:
            continue
        reason = next((name for name, holds in KNOWN.items() if holds(expression.split())), None)
        if reason is None or our != by_search(begin, expression):
            wrong.append(f"{expression} after {begin}: {our}, but croniter says {other}")
        else:
            reasons[reason] += 1
    print(f"{count} expressions, {count - reasons.total() - len(wrong)} equal")
    for reason, times in reasons.items():
        print(f"{times}: croniter {reason}")
    print("\n".join(wrong))
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
