// The TypeScript worker for the flows of `make bench BENCH=actors`.
import type { Flow } from "troupe-sdk";
import type { Progress, Route } from "./flows_pb.js";
import { TallyBase, TallyCalls, WalkBase } from "./flows_troupe.js";

let taken = 0;

export class Walk extends WalkBase {
  async Start(flow: Flow, { steps }: Route) {
    let progress = { count: 0 };
    for (let i = 0; i < steps; ++i) progress = await flow.step("take", TallyCalls.Take(progress));
    return progress;
  }
}

export class Tally extends TallyBase {
  Take({ count }: Progress) {
    ++taken;
    return { count: count + 1 };
  }

  Read() { return { count: taken }; }
}
