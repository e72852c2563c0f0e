"""Work outside of entities, whose course the test's server decides."""

import os
import time
from urllib.request import ProxyHandler, Request, build_opener

from chores_pb2 import Tally, Task
from chores_troupe import JobBase, JobCalls, JobClient, WorkBase, WorkCalls
from troupe import Failure, Flow, State, message_id_of, send_signal

OPENER = build_opener(ProxyHandler({}))


def ask_outside(task: Task, key: str) -> Task:
    request = Request(f"{os.environ['OUTSIDE']}/{task.name}", headers={"Idempotency-Key": key})
    with OPENER.open(request, timeout=600) as response:
        fate = response.read()
    if fate == b"exit":
        os._exit(3)
    if fate == b"hang":
        time.sleep(600)
    return task


class Job(JobBase):
    tally = State(Tally)

    def Send(self, task: Task) -> Tally:
        for _ in range(task.count or 1):
            if task.method == "Trip":
                self.later(JobCalls.Trip(task), delay=0.1, on_failure=JobCalls.Failed(task))
            elif task.method == "Report":
                self.later(WorkCalls.Report(task))
            else:
                self.later(getattr(WorkCalls, task.method)(task), on_reply=JobCalls.Done(task),
                           on_failure=JobCalls.Failed(task))
        return self.tally

    def Done(self, task: Task) -> Tally:
        self.tally.done += 1
        return self.tally

    def Failed(self, task: Task) -> Tally:
        assert self.failed_message
        self.count_failure(self.failed_message.failure.code)
        return self.tally

    def count_failure(self, code: str) -> None:
        self.tally.failed += 1
        self.tally.code = code

    def Read(self, task: Task) -> Tally:
        return self.tally

    def Count(self, task: Task) -> Tally:
        return self.Done(task)

    async def Trip(self, task: Task) -> Tally:
        ask_outside(task, message_id_of(self))  # This blocks the loop of all async methods.
        return self.Done(task)

    async def Pay(self, flow: Flow, task: Task) -> Task:
        try:
            return await flow.step("pay", WorkCalls.Final(task))
        except Failure as failure:
            code = failure.code
            await flow.local("undo", lambda: self.count_failure(code))
            raise

    def Spawn(self, task: Task) -> Tally:
        for number in range(task.count):
            self.later(JobCalls.Wait(Task(name=f"{task.name}-{number}")))
        return self.tally

    async def Wait(self, flow: Flow, task: Task) -> None:
        await flow.signal("wake", timeout=86_400)

    def Wake(self, task: Task) -> Tally:
        send_signal(self, JobCalls.Wait, "wake")
        return self.tally


class Work(WorkBase):
    def Do(self, task: Task) -> Task:
        return ask_outside(task, message_id_of(self))

    def Report(self, task: Task) -> Task:
        JobClient(self.connection).Count(self.Do(task))
        return task

    async def Break(self, task: Task) -> Task:
        return self.Do(task)  # This blocks the loop of all async methods.

    def Brief(self, task: Task) -> Task:
        return self.Do(task)

    def Final(self, task: Task) -> Task:
        return self.Do(task)
