// Work outside of entities, whose course the test's server decides.
import { Failure, type Flow, messageIdOf, sendSignal } from "troupe-sdk";
import { TallySchema, type Task } from "./chores_pb.js";
import { JobBase, JobCalls, JobClient, WorkBase, WorkCalls } from "./chores_troupe.js";

async function askOutside(task: Task, key: string): Promise<Task> {
  const response = await fetch(`${process.env.OUTSIDE}/${task.name}`,
    { headers: { "Idempotency-Key": key } });
  const fate = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  if (fate === "exit") process.exit(3);
  // Like an endless loop, but without its CPU time.
  if (fate === "hang") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600_000);
  return task;
}

export class Job extends JobBase {
  tally = this.state(TallySchema);

  Send(task: Task) {
    const onFailure = JobCalls.Failed(task);
    for (let i = 0; i < (task.count || 1); i++) {
      if (task.method === "Trip") this.later(JobCalls.Trip(task), { delayMs: 100, onFailure });
      else if (task.method === "Report") this.later(WorkCalls.Report(task));
      else {
        this.later(WorkCalls[task.method as "Do"](task),
          { onReply: JobCalls.Done(task), onFailure });
      }
    }
    return this.tally;
  }

  Done() {
    this.tally.done += 1;
    return this.tally;
  }

  Failed() {
    this.countFailure(this.failedMessage?.failure.code ?? "");
    return this.tally;
  }

  private countFailure(code: string) {
    this.tally.failed += 1;
    this.tally.code = code;
  }

  Read() { return this.tally; }

  Count() { return this.Done(); }

  async Trip(task: Task) {
    await askOutside(task, messageIdOf(this));
    return this.Done();
  }

  async Pay(flow: Flow, task: Task) {
    try {
      return await flow.step("pay", WorkCalls.Final(task));
    } catch (error) {
      if (error instanceof Failure) await flow.local("undo", () => this.countFailure(error.code));
      throw error;
    }
  }

  Spawn(task: Task) {
    for (let i = 0; i < task.count; i++) this.later(JobCalls.Wait({ name: `${task.name}-${i}` }));
    return this.tally;
  }

  async Wait(flow: Flow) {
    await flow.signal("wake", { timeoutMs: 86_400_000 });
  }

  Wake() {
    sendSignal(this, JobCalls.Wait, "wake");
    return this.tally;
  }
}

export class Work extends WorkBase {
  Do(task: Task) { return askOutside(task, messageIdOf(this)); }

  async Report(task: Task) {
    await new JobClient(this.connection).Count(await this.Do(task));
    return task;
  }

  Break(task: Task) { return this.Do(task); }

  Brief(task: Task) { return this.Do(task); }

  Final(task: Task) { return this.Do(task); }
}
