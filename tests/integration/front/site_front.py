"""Nodes with a load balancer."""

from integration.lib import (TROUPE, LocalClusterTest, Origin, environment, free_base_port,
                             self_signed)


def start_founder(case, i, front, **settings):
    """Starts n0, n1 or n2 of a cluster, with its load balancer at the port `front`."""
    def address(offset):
        return f"127.0.0.1:{case.base + offset}"

    return case.spawn(
        TROUPE, "node", "--name", f"n{i}", "--data-dir", case.folder / f"n{i}",
        "--listen", address(i), "--resp", address(10 + i), "--http", address(20 + i),
        log=case.folder / f"n{i}.log", env=environment(
            TROUPE_CLUSTER_FOUNDERS=",".join(f"n{j}={address(j)}" for j in range(3)),
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{front}", **settings))


class SiteFrontTest(LocalClusterTest):
    """One node with a plain port and one with TLS."""

    def setUp(self):
        super().setUp()
        self.plain = free_base_port()
        self.tls, self.server_port, self.spare_port = range(self.plain + 1, self.plain + 4)
        self.certificate = self.folder / "site.crt"
        self.access_log = self.folder / "access.log"

    def serve(self, handler, **state):
        return self.enterContext(Origin(handler, self.server_port, **state))

    def start_front(self, routes):
        """The group `app` has the server at `server_port`."""
        both = self.folder / "site.pem"
        self_signed(self.certificate, "localhost", "DNS:localhost,IP:127.0.0.1", both, days=90)
        both.write_bytes(both.read_bytes() + self.certificate.read_bytes())
        file = self.folder / "routes.toml"
        file.write_text(f'[groups.app]\nservers = ["127.0.0.1:{self.server_port}"]\n'
                        f'read_deadline = "10 min"\n{routes}', encoding="utf-8")
        self.first_up(1, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.plain}", TROUPE_FRONT_ROUTES=str(file),
            TROUPE_FRONT_TLS_LISTEN=f"127.0.0.1:{self.tls}", TROUPE_FRONT_CERTIFICATES=str(both),
            TROUPE_FRONT_ACCESS_LOG=str(self.access_log), TROUPE_FRONT_CLIENT_DEADLINE="10 min"))

    def logged(self):
        return self.access_log.read_text(encoding="latin-1") if self.access_log.exists() else ""
