// The entities of counter.proto as virtual objects of Restate. It serves HTTP/2 at PORT.
import { createServer } from "node:http2";
import * as restate from "@restatedev/restate-sdk";

const { shared } = restate.handlers.object;

async function add(context) {
  const count = (await context.get("count") ?? 0) + 1;
  context.set("count", count);
  return { count };
}

const counter = restate.object({
  name: "Counter",
  handlers: {
    Add: add,
    Transfer(context, { to }) {
      context.objectSendClient(counter, to).Add({ name: to });
      return add(context);
    },
    Read: shared(async (context) => ({ count: await context.get("count") ?? 0 })),
  },
});

const cart = restate.object({
  name: "Cart",
  handlers: {
    async Fill(context, { lines }) {
      context.set("lines", lines);
      return {};
    },
    async Add(context, { line }) {
      const lines = await context.get("lines");
      const count = ++lines[line].quantity;
      context.set("lines", lines);
      return { count };
    },
    Read: shared(async (context) => (
      { count: (await context.get("lines")).reduce((sum, x) => sum + x.quantity, 0) })),
  },
});

createServer(restate.createEndpointHandler({ services: [counter, cart] }))
  .listen(Number(process.env.PORT), "127.0.0.1");
