"""Single HTTP requests. They never go through a proxy of the environment."""

import ssl
import urllib.error
import urllib.request
from typing import Any

from .processes import TIMEOUT


def open_url(url: str, body: bytes | None = None, fields: dict[str, str] | None = None,
             method: str | None = None, timeout: float = TIMEOUT,
             tls: ssl.SSLContext | None = None) -> Any:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=tls))
    return opener.open(urllib.request.Request(url, body, fields or {}, method=method),
                       timeout=timeout)


def http_text(url: str, *request: Any, **options: Any) -> str:
    """The body of the response to open_url. The status of an error raises HTTPError."""
    with open_url(url, *request, **options) as response:
        return response.read().decode()


def http_reply(url: str, *request: Any, **options: Any) -> tuple[int, str]:
    """The status and the body of any response to open_url."""
    try:
        response = open_url(url, *request, **options)
    except urllib.error.HTTPError as refusal:
        response = refusal
    with response:
        return response.status, response.read().decode()


def metric_values(address: str, prefix: str, **options: Any) -> list[float]:
    """The values of those lines of a node's /metrics that begin with `prefix`."""
    lines = http_text(f"http://{address}/metrics", **options).splitlines()
    return [float(x.split()[-1]) for x in lines if x.startswith(prefix)]
