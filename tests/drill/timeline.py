"""The time line of a drill, as SVG: events, requests, errors, latency and the address."""

import math
from collections import Counter, defaultdict
from html import escape

from history import History, Request
from verdict import excuse, excused_span

WIDTH = 1120
LEFT = 92
RIGHT = 14
BAR_SECONDS = 0.5
# Top and bottom of each lane.
EVENTS = (4, 68)
REQUESTS = (84, 214)
ERRORS = (238, 308)
LATENCY = (332, 462)
ADDRESS = (482, 504)
HEIGHT = 532
LATENCY_DECADES = 4  # From 1 ms on.


def percentile(sorted_values: list[float], share: float) -> float:
    return sorted_values[min(int(share * len(sorted_values)), len(sorted_values) - 1)]


def round_up(value: float) -> int:
    """An even top for an axis."""
    step = 10 ** max(int(math.log10(max(value, 1))), 1)
    return max(math.ceil(value / step), 1) * step


def text(x: float, y: float, words: str, kind: str) -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" class="{kind}">{escape(words)}</text>'


def box(left: float, right: float, top: float, bottom: float, kind: str, title: str = "") -> str:
    return (f'<rect x="{left:.1f}" y="{top:.1f}" width="{max(right - left, 1):.1f}" '
            f'height="{bottom - top:.1f}" class="{kind}">'
            + (f"<title>{escape(title)}</title>" if title else "") + "</rect>")


def line(left: float, right: float, top: float, bottom: float, kind: str) -> str:
    return f'<path d="M{left:.1f} {top:.1f}L{right:.1f} {bottom:.1f}" class="{kind}"/>'


def axis(lane: tuple[int, int], name: str, labels: list[str]) -> list[str]:
    top, bottom = lane
    middle = (top + bottom) / 2
    parts = [f'<g transform="rotate(-90 16 {middle})">{text(16, middle, name, "lane")}</g>']
    for i, label in enumerate(labels):
        y = bottom - (bottom - top) * i / (len(labels) - 1)
        parts += [line(LEFT, WIDTH - RIGHT, y, y, "grid"), text(LEFT - 8, y + 4, label, "scale")]
    return parts


class Timeline:
    def __init__(self, history: History) -> None:
        self.history = history
        self.seconds = max(history.end - history.begin, 1)
        self.bars: dict[int, list[Request]] = defaultdict(list)
        for request in history.requests:
            self.bars[int((request.begin - history.begin) / BAR_SECONDS)].append(request)

    def x(self, at: float) -> float:
        share = (at - self.history.begin) / self.seconds
        return LEFT + min(max(share, 0), 1) * (WIDTH - LEFT - RIGHT)

    def x_of_bar(self, bar: float) -> float:
        return self.x(self.history.begin + bar * BAR_SECONDS)

    def svg(self) -> str:
        answers = {bar: Counter(str(x.outcome) for x in requests if x.outcome != "failed")
                   for bar, requests in self.bars.items()}
        errors = {bar: Counter("excused" if excuse(self.history, x) else "unexcused"
                               for x in requests if x.outcome == "failed")
                  for bar, requests in self.bars.items()}
        parts = [*self.events(), *self.stacks(REQUESTS, "answers / s", answers),
                 *self.stacks(ERRORS, "errors / s", errors), *self.latency(), *self.address(),
                 *self.clock()]
        return (f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" role="img" aria-label="Requests, errors and '
                f'latency over time">{"".join(parts)}</svg>')

    def events(self) -> list[str]:
        parts = []
        for number, event in enumerate(self.history.events):
            left, top = self.x(event.begin), EVENTS[0] + number % 3 * 21
            is_near_end = left > WIDTH - 110
            parts += [box(left, self.x(event.end), top, ADDRESS[1], "event", event.proof),
                      line(left, left, top, ADDRESS[1], "mark"),
                      text(left + (-5 if is_near_end else 5), top + 14, event.name,
                           "name end" if is_near_end else "name")]
        for signal in self.history.signals():
            left = self.x(signal.begin)
            parts.append(line(left, left, EVENTS[1], ADDRESS[1], "signal"))
            if span := excused_span(signal, self.history.grace):
                parts.append(box(left, self.x(span[1]), *ERRORS, "grace",
                                 f"{signal.process} is {signal.how}: requests may fail"))
        return parts

    def stacks(self, lane: tuple[int, int], name: str, bars: dict[int, Counter[str]]) -> list[str]:
        top, bottom = lane
        most = round_up(max((x.total() for x in bars.values()), default=0) / BAR_SECONDS)
        parts = axis(lane, name, ["0", str(most // 2), str(most)])
        for bar, counts in sorted(bars.items()):
            y = float(bottom)
            for kind, count in sorted(counts.items()):
                height = max(count / BAR_SECONDS / most * (bottom - top), 2)
                parts.append(box(self.x_of_bar(bar), self.x_of_bar(bar + 0.85), y - height, y, kind,
                                 f"{bar * BAR_SECONDS:g} s: {count} {kind}"))
                y -= height
        return parts

    def latency(self) -> list[str]:
        top, bottom = LATENCY
        parts = axis(LATENCY, "latency", ["1 ms", "10 ms", "100 ms", "1 s", "10 s"])
        for kind, share in (("slowest", 1.0), ("median", 0.5)):
            path, last = "", None
            for bar, requests in sorted(self.bars.items()):
                if times := sorted(x.end - x.begin for x in requests if x.outcome != "failed"):
                    decades = math.log10(max(percentile(times, share) * 1000, 1))
                    y = bottom - min(decades / LATENCY_DECADES, 1) * (bottom - top)
                    pen = "L" if last == bar - 1 else "M"
                    path += f"{pen}{self.x_of_bar(bar + 0.5):.1f} {y:.1f}"
                    last = bar
            parts.append(f'<path d="{path}" class="{kind}"/>')
        return parts

    def address(self) -> list[str]:
        top, bottom = ADDRESS
        parts = [text(LEFT - 8, bottom - 7, "address at", "scale")]
        for tenure in self.history.tenures:
            left, right = self.x(tenure.begin), self.x(tenure.end or self.history.end)
            if right > left:
                parts.append(box(left, right, top, bottom, "tenure", tenure.node))
            if right - left > 22:
                parts.append(text((left + right) / 2, bottom - 7, tenure.node, "holder"))
        return parts

    def clock(self) -> list[str]:
        step = 5 * math.ceil(self.seconds / 80)
        return [text(self.x(self.history.begin + second), HEIGHT - 8, f"{second} s", "time")
                for second in range(0, int(self.seconds) + 1, step)]
