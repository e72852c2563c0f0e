// The TypeScript worker of `make bench BENCH=actors`.
import {
  CountSchema, type Lines, LinesSchema, type Position, type Visitors,
} from "./counter_pb.js";
import {
  CartBase, CounterBase, CounterCalls, SlowEntityBase, SlowServiceBase,
} from "./counter_troupe.js";

const workMs = 40;

function holdThread() {
  const until = performance.now() + workMs;
  while (performance.now() < until) continue;
}

export class Counter extends CounterBase {
  total = this.state(CountSchema);

  Add() {
    this.total.count += 1n;
    return this.total;
  }

  Transfer(visitors: Visitors) {
    this.later(CounterCalls.Add({ name: visitors.to }));
    return this.Add();
  }

  Read() { return this.total; }
}

export class Cart extends CartBase {
  content = this.state(LinesSchema);

  Fill({ lines }: Lines) {
    this.content.lines = lines;
    return {};
  }

  Add({ line }: Position) {
    return { count: BigInt(++this.content.lines[line].quantity) };
  }

  Read() {
    return { count: BigInt(this.content.lines.reduce((sum, x) => sum + x.quantity, 0)) };
  }
}

export class SlowEntity extends SlowEntityBase {
  total = this.state(CountSchema);

  Work() {
    holdThread();
    this.total.count += 1n;
    return this.total;
  }
}

export class SlowService extends SlowServiceBase {
  Work() {
    holdThread();
    return {};
  }
}
