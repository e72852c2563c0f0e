"""Generates configurations of nginx that are full of guards, for front_guards_test.py."""

import random
import re
import zlib
from dataclasses import dataclass, field

# The beginning of each location, with paths in and near it.
PREFIXES = {
    "/admin/": "/admin/ /admin/x /admin /admin/a.php",
    "/admin/open/": "/admin/open/x /admin/open",
    "/api": "/api /api/v1/users /apix /api/page.html /api../app.css",
    "/public/": "/public/x /public/a.php /public/.env",
    "^~ /assets/": "/assets/big.js /assets/a.php /assets/",
    "/docs/": "/docs/ /docs/page.html /docs/index.html /docs",
    "/uploads/": "/uploads/a.php /uploads/a.png",
    "/中/": "/%E4%B8%AD/x",
    '"/a b/"': "/a%20b/x",
    '"/m;v=1/"': "/m;v=1/x /m/x"}
LEAVES = {
    "= /login": "/login /login/",
    "= /cart": "/cart /cart;jsessionid=1",
    "= /docs/index.html": "/docs/ /docs/index.html",
    r"~* /uploads/.*\.php$": "/uploads/a.php /uploads/a;b.php /uploads/x/a.PHP",
    r"~* \.(sql|bak)$": "/db.sql /db;1.sql /docs/a.BAK",
    r"~ \.php(/|$)": "/a.php /a.php/x /a.phps",
    r"~ /\.": "/.git/config /docs/.env",
    r"~ /\.(?!well-known/)": "/.git/config /.well-known/acme-challenge/token /.well-known",
    r"~ (?<!\.min)\.js$": "/app.js /app.min.js",
    r"~ ^/(\w+)/\1$": "/x/x /x/y",
    '~ "^/u/[^/]{3}/x$"': "/u/abc/x /u/%E4%B8%AD/x /u/%C3%A9ab/x /u/%FFab/x",
    '~ "^/.{12,}$"': "/%E4%B8%AD%E4%B8%AD%E4%B8%AD%E4%B8%AD /abcdefghijk",
    r"~ [\x80-\xff]": "/%C3%A9 /%FF",
    r"~ \s": "/a%20b /a%0Bb /a%C2%A0b /a%85b",
    "~* ^/(keys|é)": "/KEYS /%E2%84%AAeys /key%C5%BF /%C3%A9 /%C3%89",
    r"~ ^/v\d+/.+/edit$": "/v1/a/edit /v1/a%0Ab/edit /v1/a/edit%0A /v1/a%0Db/edit",
    r"~ \bsecret\b": "/secret /a-secret.txt /secrets",
    '~ ";"': "/x;y /x%3By"}
NETWORKS = ("127.1.0.0/16", "127.2.0.0/16", "127.2.0.0/15", "127.0.0.0/8", "127.1.0.1",
            "10.0.0.0/8", "10.1.0.0/16", "2001:db8::/32", "0.0.0.0/0", "all")
TRUSTED = "set_real_ip_from 127.3.0.0/16; set_real_ip_from 10.3.0.0/16;"
REAL_IP = ("", TRUSTED, f"{TRUSTED} real_ip_header X-Forwarded-For;",
           f"{TRUSTED} real_ip_header X-Forwarded-For; real_ip_recursive on;",
           f"{TRUSTED} real_ip_header CF-Connecting-IP;")
PASSWORD = "auth_basic staff; auth_basic_user_file /srv/htpasswd;"
PROXY = "proxy_pass http://app;"
MAPS = {
    "$bot": '$http_user_agent $bot { default 0; ~*bot 1; "curl/8" 1; }',
    "$outcast": "$cookie_role $outcast { banned 1; ~^guest yes; admin 0; }",
    "$hidden": r"$uri $hidden { /login 1; ~^/admin/open 0; ~^/admin 1; ~*\.php$ 1; }",
    "$foreign": "$host $foreign { hostnames; default 1; .shop.test 0; www.* 0; }",
    "$risky": '"$request_method:$arg_do" $risky { ~^(POST|PUT): 1; GET:delete 1; }',
    "$stranger": '$http_x_token $stranger { default 1; "" 0; sesame 0; }',
    "$outside": r"$remote_addr $outside { default 1; ~^127\.[13]\. 0; ~^10\.1\. 0; }"}
# A condition on the target as it was sent answers 410, because it has only one reading.
RAW_CONDITIONS = (r'$request_uri ~* "(\.\.|%2e|//)"', "$request_uri ~ ^/admin/",
                  r"$request_uri ~ \?$")
CONDITIONS = (
    *MAPS, "$cookie_role = banned", "$cookie_role != admin", "$cookie_role", "$arg_do = delete",
    "$arg_debug", "$arg_do ~* ^del", '$args ~* "union.*select"', "$is_args",
    "$request_method = POST", "$request_method !~ ^(GET|HEAD|POST)$", "$request_method = HEAD",
    "$http_user_agent ~* (bot|curl)", "$http_x_token != sesame", '$http_x_token ~ "^.{3}$"',
    "$http_x_token", "$http_cookie ~ banned", r"$http_x_forwarded_for ~ 192\.0", "$http_upgrade",
    "$host != shop.test", "$http_host !~ ^shop", r"$uri ~ \.(php|html)$", "$uri = /login",
    "$uri ~ ^/admin/(?!open)", r"$remote_addr ~ ^(127\.2|192)\.", "$remote_user = ann",
    "$invalid_referer", "$http_x_forwarded_proto = https", "$content_type ~ xml",
    "$content_length", "$http_connection ~* upgrade", "$http_authorization !~ ^Basic",
    "$http_referer ~ evil", "$http_x_real_ip", '$args = ""', "$uri ~ //")
REFUSALS = ("return 403;", "return 403;", "return 404;", "return 444;", "return 401 no;",
            "return 302 /login;")
REWRITES = ("rewrite ^/[^/]+/(.*)$ /admin/$1 last;", "rewrite ^/[^/]+(/.*)$ $1 last;",
            "rewrite ^ /login last;", "rewrite ^/[^/]+/(.*)$ /inner/$1 break;",
            r"rewrite ^(.*)\.php$ $1.bak;", "rewrite ^/(.*)/x$ /$1/y?do=delete last;",
            "rewrite ^/(.*)/x$ /public/$1? last;", "rewrite /x$ /elsewhere permanent;",
            "rewrite ^(/.*)/x$ /$1/y last;", "if ($arg_debug) { break; } return 403;",
            "if ($uri ~ ^/[^/]+/(.+)) { set $rest $1; } if ($rest = x) { return 403; }")
# With these, a path can stray into another folder: `/a../b` becomes `/public/../b`.
STRAYING_REWRITES = ("rewrite ^/[a-z]+(.+)$ /public/$1 last;",
                     "if ($arg_to) { rewrite ^ /$arg_to? last; }")
STRAYING_MAPS = r"""map $uri $climbs { volatile; "~/\.(\.?;|\./|\.$)" yes; }
map $uri $loses_slash { volatile; "~^(?=.*//).*[;\x5c]" yes; }
map $uri $lacks_slash { volatile; ~^/api[^/] yes; }"""
ERROR_PAGES = ("error_page 403 /404.html;", "error_page 401 403 = @rest;",
               "error_page 404 = /login;", "error_page 403 405 413 =200 /docs/page.html;")
HIDDEN_FIELDS = ('proxy_set_header Remote-User "";', "proxy_set_header Remote-User $remote_user;",
                 'proxy_set_header Authorization "";', 'proxy_set_header Cookie "";',
                 "proxy_set_header X-Forwarded-For $remote_addr;", 'proxy_set_header X-Real-IP "";',
                 "proxy_set_header X-Forwarded-Proto $scheme;")
LIMIT_KEYS = ("$binary_remote_addr", "$binary_remote_addr", "$remote_addr$uri", "$http_x_key")
# No generated limit gives a key a new token within this time.
TOKEN_SECONDS = 12
BURST_MAX = 2


@dataclass
class Location:
    match: str
    guards: str = ""
    answer: str = PROXY
    children: list["Location"] = field(default_factory=list)

    def text(self, tells_guards: bool, inherited: str = "", indent: str = "  ") -> str:
        guards = inherited + self.guards
        # A look at the files decides about a request too.
        mark = guards + ("" if self.answer.startswith("proxy_pass") else self.answer)
        mark = f"{zlib.crc32(mark.encode()):x}." if mark or self.match[0] == "@" else ""
        adds_slash = self.match == "/api" and re.search("alias|/inner/", self.answer)
        strays = "$strays$climbs$loses_slash" + ("$lacks_slash" if adds_slash else "")
        # `set` does not run under limit_except, so the field repeats the last mark.
        telling = (f'set $met "${{met}}{mark}"; add_header X-Guards "${{met}}{mark}" always; '
                   f"set $strays {strays}; add_header X-Strays {strays} always;")
        parts = (telling if tells_guards else "", self.guards, self.answer,
                 *("\n" + x.text(tells_guards, guards, indent + "  ") for x in self.children))
        return f"{indent}location {self.match} {{ {' '.join(filter(None, parts))} }}"


@dataclass
class Configuration:
    locations: list[Location]
    in_server: str = ""
    in_http: str = ""
    paths: list[str] = field(default_factory=list)
    keeps_connections: bool = True

    def text(self, tells_guards: bool = False) -> str:
        """With `tells_guards`, the field X-Guards of a response stands for the guards of the
        locations that the request has met, and for its error pages. X-Strays says that nginx
        has made a path with a dot segment, or one whose other readings lose a double slash, or
        has given /apix the meaning of /api/x."""
        return "\n".join(filter(None, (
            STRAYING_MAPS if tells_guards else "",
            "upstream app { server 127.0.0.1:8001;"
            + (" keepalive 4; } proxy_http_version 1.1;" if self.keeps_connections else " }"),
            "server { listen 80; server_name shop.test *.shop.test; root /srv/www;",
            'uninitialized_variable_warn off; set $met "${met}server.";' if tells_guards else "",
            f"  {self.in_server}", *(x.text(tells_guards) for x in self.locations), "}",
            self.in_http)))


class Generator:
    def __init__(self, rng: random.Random, has_limits: bool) -> None:
        self.rng = rng
        self.has_limits = has_limits
        # troupe refuses a straying path with 404, and an error page would hide that status.
        self.may_stray = rng.random() < 0.4
        self.zones: list[str] = []
        self.limits: list[str] = []
        self.paths = ["/", "/x", "/cart;jsessionid=1", "/app.css", "/old/admin/x"]
        self.place_count = 0

    def maybe(self, share: float, *choices: str) -> str:
        return self.rng.choice(choices) if self.rng.random() < share else ""

    def error_page(self) -> str:
        return "" if self.may_stray else self.maybe(0.15, *ERROR_PAGES)

    def addresses(self) -> str:
        rules = [f"{self.rng.choice(('allow', 'deny'))} {x};"
                 for x in self.rng.sample(NETWORKS, self.rng.randint(1, 3))]
        return " ".join(rules) + self.maybe(0.5, " deny all;")

    def access(self) -> str:
        return self.rng.choice((
            "deny all;", self.addresses(), self.addresses(), PASSWORD, "auth_basic off;",
            "allow all;", "satisfy any;", f"satisfy any; {self.addresses()}",
            f"satisfy any; {self.addresses()} {PASSWORD}",
            f"satisfy all; {self.addresses()} {PASSWORD}"))

    def condition(self) -> str:
        a, b = self.rng.sample(CONDITIONS, 2)
        flag = f"$flag{self.place_count}"
        return self.rng.choice((
            *[f"if ({a}) {{ {self.rng.choice(REFUSALS)} }}"] * 5,
            f"if ({self.rng.choice(RAW_CONDITIONS)}) {{ return 410; }}",
            f"set {flag} 0; if ({a}) {{ set {flag} 1; }} if ({b}) {{ set {flag} 0; }} "
            f"if ({flag}) {{ return 403; }}"))

    def methods(self) -> str:
        methods = self.rng.choice(("GET", "GET POST", "HEAD", "POST PUT", "GET OPTIONS PROPFIND"))
        guard = self.rng.choice(("deny all;", PASSWORD, self.addresses()))
        return f"limit_except {methods} {{ {guard} }}"

    def limit(self) -> str:
        if self.limits and self.rng.random() < 0.3:
            return self.rng.choice(self.limits)
        # A node keeps the counts of a name when it gets new routes.
        name = f"z{self.rng.getrandbits(32):x}"
        self.zones.append(f"limit_req_zone {self.rng.choice(LIMIT_KEYS)} zone={name}:1m "
                          f"rate={self.rng.randint(1, 60 // TOKEN_SECONDS)}r/m;")
        burst = self.maybe(0.6, f" burst={self.rng.randint(1, BURST_MAX)} nodelay")
        self.limits.append(f"limit_req zone={name}{burst};")
        return self.limits[-1]

    def guards(self, scale: float, *more: str) -> str:
        parts = [self.maybe(0.45 * scale, self.access()), self.maybe(0.4 * scale, self.condition()),
                 self.maybe(0.08, "client_max_body_size 10;"), *more,
                 self.limit() if self.has_limits and self.rng.random() < 0.4 else ""]
        self.rng.shuffle(parts)
        return " ".join(filter(None, parts))

    def proxy(self, path: str = "") -> str:
        self.place_count += 1
        return (f'proxy_pass http://app{path}; proxy_set_header Connection ""; '
                f'proxy_set_header X-Place "{self.place_count} $remote_addr"; '
                + self.maybe(0.4, *HIDDEN_FIELDS)).strip()

    def location(self, match: str) -> Location:
        self.place_count += 1
        guards = self.guards(
            1, self.maybe(0.15, self.methods()), self.maybe(0.06, "internal;"),
            self.maybe(0.25, *REFUSALS, *REWRITES, "if ($scheme != https) { return 403; }",
                       *STRAYING_REWRITES * self.may_stray), self.error_page())
        may_map = match in PREFIXES and (self.may_stray or match != "/api")
        files = self.maybe(0.6 if re.search("docs|assets", match) else 0.1, "index index.html;",
                           "try_files $uri $uri/ =404;", "try_files $uri @rest;",
                           "try_files $uri /login;", "try_files $uri.html $uri/ /a.php?$args;",
                           *["alias /srv/www/docs/;"] * may_map)
        path = self.maybe(0.2, "/inner/") if may_map and "if" not in guards else ""
        return Location(match, guards, files or self.proxy(path))

    def tree(self, match: str) -> Location:
        result = self.location(match)
        self.paths += (PREFIXES | LEAVES)[match].split()
        if match in PREFIXES and match.endswith("/") and match.isascii():
            prefix = match.split()[-1]
            inner = {r"~ \.(php|html)$": "a.php", f"{prefix}in/": "in/x", f"= {prefix}x": "x"}
            for child in self.rng.sample(list(inner), self.rng.choice((0, 0, 1, 2))):
                result.children.append(self.location(child))
                self.paths.append(prefix + inner[child])
        return result

    def configuration(self, real_ip: str) -> Configuration:
        in_server = self.guards(0.6, self.maybe(0.15, "rewrite ^/old(/.*)$ $1;"),
                                self.error_page())
        matches = self.rng.sample(list(PREFIXES), 3) + self.rng.sample(list(LEAVES), 3)
        self.rng.shuffle(matches)
        locations = [*map(self.tree, matches), Location("/", self.guards(0.3), self.proxy())]
        result = Configuration(locations, in_server, paths=self.paths,
                               keeps_connections=self.rng.random() < 0.9)
        text = result.text()
        if "@rest" in text:
            locations.append(Location("@rest", self.maybe(0.3, self.access()), self.proxy()))
        if "$invalid_referer" in text:
            result.in_server += r" valid_referers none server_names *.friend.test ~\.good\.;"
        result.in_http = "\n".join(filter(None, (
            real_ip, *self.zones, *(f"map {x}" for name, x in MAPS.items() if name in text),
            self.maybe(0.2, "underscores_in_headers on;", "ignore_invalid_headers off;"),
            self.maybe(0.05, PASSWORD, self.addresses()),
            self.maybe(0.4, "server { listen 80 default_server; return 444; }"),
            self.maybe(0.6, *(f"server {{ listen 80; server_name {x}; deny all; }}" for x in (
                "admin.shop.test", ".admin.shop.test", "www.*", r"~^(?!www)\w+\.other\.test$"))))))
        return result
