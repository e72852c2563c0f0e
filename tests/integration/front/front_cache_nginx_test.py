"""The same requests through the response cache and through nginx's proxy_cache.

SEED repeats a comparison."""

import email.utils
import random
import signal
import time

from integration.front.cached_pages import OneNodeTest, Page, ask
from integration.lib import is_listening, main, wait_until
from integration.lib.seeds import SEED

NGINX = """
daemon off;
master_process off;
pid "{folder}/nginx.pid";
error_log stderr error;
events {{}}
http {{
  access_log off;
  client_body_temp_path "{folder}/t1";
  proxy_temp_path "{folder}/t2";
  fastcgi_temp_path "{folder}/t3";
  uwsgi_temp_path "{folder}/t4";
  scgi_temp_path "{folder}/t5";
  proxy_cache_path "{folder}/pages" keys_zone=pages:1m;
  server {{
    listen 127.0.0.1:{port};
    location / {{
      proxy_pass http://127.0.0.1:{server};
      proxy_http_version 1.1;
      proxy_cache pages;
      proxy_cache_valid 200 203 300 301 308 404 410 1h;
      # What troupe does without being told:
      proxy_cache_bypass $http_authorization $http_cookie;
      proxy_no_cache $http_authorization $http_cookie;
    }}
  }}
}}
"""


def drawn_page(draw):
    hour = time.time() + 3_600
    choices = {
        "Cache-Control": ["max-age=600", "public, max-age=600", "s-maxage=600", "max-age=0",
                          "no-store", "No-Cache", "private", "max-age=600, private", "public",
                          "max-age=0, s-maxage=600", "max-age=600, s-maxage=0", "max-age=x",
                          "must-revalidate, max-age=600", 'private="X-User"'],
        "Expires": [email.utils.formatdate(x, usegmt=True) for x in (hour, 1e9)] + ["0"],
        "Vary": ["Accept-Language", "accept-language, X-Theme", "*"],
        "ETag": ['"a"', 'W/"a"'],
        "Last-Modified": ["Sun, 09 Sep 2001 01:46:40 GMT"]}
    fields = [(name, draw.choice(values)) for name, values in choices.items()
              if draw.random() < 0.4]
    fields += [x for x in (("Set-Cookie", "a=b"), ("Age", "9000")) if draw.random() < 0.08]
    return Page(fields, draw.choice([200] * 8 + [203, 301, 302, 403, 404, 410, 500]),
                is_chunked=draw.random() < 0.3)


def drawn_request(draw):
    choices = (("Accept-Language", ["de", "en"], 0.5), ("X-Theme", ["dark"], 0.2),
               ("Cookie", ["a=b"], 0.1), ("Authorization", ["Bearer a"], 0.1),
               ("Cache-Control", ["no-cache", "max-age=0"], 0.1),
               ("If-None-Match", ['"b"', '"a"'], 0.15))
    return ({name: draw.choice(values) for name, values, share in choices if draw.random() < share},
            draw.choice(["GET"] * 5 + ["HEAD"]))


def declared_difference(page):
    """Why nginx keeps a response that troupe asks for again. docs/proxy/cache.md lists these."""
    fields = dict(page.fields)
    names_time = "Expires" in fields or "age=" in fields.get("Cache-Control", "")
    if page.status >= 500 and names_time:
        return "nginx keeps errors of the server"
    if "Age" in fields and names_time:
        return "nginx ignores Age"
    return None


class BesideNginx(OneNodeTest):
    def test_nginx_asks_the_server_for_the_same_requests(self):
        self.start("")
        config = self.folder / "nginx.conf"
        config.write_text(NGINX.format(folder=self.folder, port=self.spare_port,
                                       server=self.server_port), encoding="utf-8")
        self.spawn("/usr/sbin/nginx", "-p", self.folder, "-c", config, stop=signal.SIGTERM)
        wait_until(lambda: is_listening(self.spare_port), "nginx")
        draw, hits = random.Random(SEED), 0
        for i in range(150):
            page = drawn_page(draw)
            requests = [({}, "GET")] + [drawn_request(draw) for _ in range(5)]
            seen = []
            for port in (self.plain, self.spare_port):
                path = f"/{port}/{i}"
                self.pages[path] = page
                answers = [(ask(port, path, *x), len(self.asked[path])) for x in requests]
                seen.append([(x.status, x.body, count) for x, count in answers])
            ours, theirs = seen
            hits += len(requests) - ours[-1][2]
            if ours[-1][2] > theirs[-1][2] and declared_difference(page):
                continue
            for request, one, other in zip(requests, ours, theirs):
                # Where nothing is stored, each may leave a condition to the server or drop it.
                if "If-None-Match" in request[0] and ours[-1][2] == len(requests):
                    one, other = one[2], other[2]
                self.assertEqual(one, other, f"{request} in {requests} for {page}")
        self.assertGreater(hits, 75)


if __name__ == "__main__":
    main()
