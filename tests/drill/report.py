"""The report of a drill: one HTML file that needs no other file, and runs no script."""

import base64
from collections import Counter
from collections.abc import Iterable, Sequence
from html import escape
from pathlib import Path

from history import History
from timeline import Timeline, percentile
from verdict import Check, excuse, paid_pieces

FAULTS_SHOWN = 12
ERRORS_SHOWN = 30
LEGEND = {"answered": "answered", "refused": "refused: sold out, or the lock is taken",
          "grace": "requests may fail", "excused": "failed then",
          "unexcused": "failed at another time", "median": "median", "slowest": "slowest"}


def table(heads: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    return markup_table(heads, ([escape(str(cell)) for cell in row] for row in rows))


def markup_table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return ("<table><tr>" + "".join(f"<th>{x}</th>" for x in heads) + "</tr>"
            + "".join("<tr>" + "".join(f"<td>{x}</td>" for x in row) + "</tr>" for row in rows)
            + "</table>")


def figures(history: History) -> str:
    times = sorted(x.end - x.begin for x in history.requests if x.outcome != "failed") or [0]
    values = {"requests": f"{len(history.requests):,}",
              "failed": f"{sum(x.outcome == 'failed' for x in history.requests):,}",
              "paid orders": f"{len(history.paid):,}",
              "median latency": f"{percentile(times, 0.5) * 1000:.1f} ms",
              "99th percentile": f"{percentile(times, 0.99) * 1000:,.0f} ms",
              "under load": f"{history.end - history.begin:.0f} s"}
    return "".join(f"<div><b>{value}</b>{name}</div>" for name, value in values.items())


def verdict(checks: Sequence[Check]) -> str:
    def faults(check: Check) -> str:
        shown = check.faults[:FAULTS_SHOWN]
        if rest := len(check.faults) - len(shown):
            shown.append(f"and {rest} more")
        return f"<ul>{''.join(f'<li>{escape(x)}</li>' for x in shown)}</ul>" if shown else ""
    return markup_table(["", "claim", "evidence"], (
        ['<span class="failed">failed</span>' if x.faults else '<span class="passed">ok</span>',
         escape(x.claim), escape(x.evidence) + faults(x)] for x in checks))


def events(history: History) -> str:
    def failed(signals: Sequence[object]) -> int:
        return sum(x.outcome == "failed" and excuse(history, x) in signals
                   for x in history.requests)
    return table(["begin", "event", "took", "failed requests", "what has happened"], (
        [f"{x.begin - history.begin:.1f} s", x.name, f"{x.end - x.begin:.1f} s", failed(x.signals),
         x.proof or "it has not ended"] for x in history.events))


def errors(history: History) -> str:
    counts: Counter[tuple[str, str]] = Counter()
    for request in history.requests:
        if request.outcome == "failed":
            signal = excuse(history, request)
            counts[f"{signal.process} is {signal.how}" if signal else "none", request.detail] += 1
    return table(["cause", "requests", "error"], (
        [cause, count, detail] for (cause, detail), count in counts.most_common(ERRORS_SHOWN)
    )) if counts else ""


def items(history: History) -> str:
    paid = paid_pieces(history)
    in_rows = {server: Counter(x.order.item for x in rows for _ in range(x.order.quantity))
               for server, rows in history.rows.items()}
    return table(["item", "stock", "paid", *(f"in MariaDB {escape(x)}" for x in in_rows)], (
        [x.id, f"{x.stock:,}", paid[x.id], *(pieces[x.id] for pieces in in_rows.values())]
        for x in history.items))


def pictures(history: History) -> str:
    images = "".join(
        f'<img alt="The paid order at {escape(x.width)} width" '
        f'src="data:image/png;base64,{base64.b64encode(x.picture).decode()}">'
        for x in sorted(history.purchases, key=lambda x: x.width) if x.picture)
    return images and f'<div class="pictures">{images}</div>'


def report(history: History, checks: Sequence[Check]) -> str:
    result = "failed" if any(x.faults for x in checks) else "passed"
    legend = "".join(f'<span><i class="{kind}"></i>{name}</span>' for kind, name in LEGEND.items())
    sections = {
        "Time line": f'{Timeline(history).svg()}<div class="legend">{legend}</div>',
        "Verdict": verdict(checks), "Events": events(history), "Failed requests": errors(history),
        "Pieces": items(history), "Purchases in Chromium": pictures(history)}
    body = "\n".join(f"<section><h2>{title}</h2>{content}</section>"
                     for title, content in sections.items() if content)
    style = Path(__file__).with_suffix(".css").read_text(encoding="utf-8")
    return f"""<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Drill {history.seed}: {result}</title><style>{style}</style></head><body>
<header><h1>The drill has <span class="{result}">{result}</span></h1>
<p>A flash sale on troupe, two Tomcats, a provider in Python and a MariaDB group.
Seed {history.seed}.</p></header>
<div class="figures">{figures(history)}</div>
{body}
</body></html>
"""
