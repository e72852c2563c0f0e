"""A server outside the cluster, for routes and jobs."""

from collections.abc import Callable

from integration.lib import Origin, OriginHandler

from .world import World


def serve(world: World, answer: Callable[[OriginHandler], object], port: int) -> None:
    class Handler(OriginHandler):
        def do_GET(self) -> None:
            body = str(answer(self)).encode()
            self.send_response_only(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    world.enter_context(Origin(Handler, ("", port)))
