// The entities of counter.proto as virtual objects of Restate, and the flow of flows.proto as a
// workflow. It serves HTTP/2 at PORT.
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

let taken = 0;

function take({ count }) {
  ++taken;
  return { count: count + 1 };
}

const steps = restate.service({ name: "Steps", handlers: { Take: async (_, x) => take(x) } });
const tally =
  restate.object({ name: "Tally", handlers: { Read: shared(async () => ({ count: taken })) } });

const walk = (name, step) => restate.workflow({
  name,
  handlers: {
    async run(context, route) {
      let progress = { count: 0 };
      for (let i = 0; i < route.steps; ++i) progress = await step(context, progress);
      return progress;
    },
  },
});

const walks = [
  walk("Walk", (context, x) => context.serviceClient(steps).Take(x)),
  walk("WalkInProcess", (context, x) => context.run("take", () => take(x))),
];

createServer(restate.createEndpointHandler({ services: [counter, cart, steps, tally, ...walks] }))
  .listen(Number(process.env.PORT), "127.0.0.1");
