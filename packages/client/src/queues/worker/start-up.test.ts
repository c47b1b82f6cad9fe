import { CodedError } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import type { Stratalog } from "../../api/stratalog.ts";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";

const PATIENT = { requestTimeoutMs: 60_000 };
const mail = (log: Stratalog) => log.queue({ name: "mail" });

function withoutQueue(options?: typeof PATIENT): ScriptedQueue {
  const script = new ScriptedQueue(options);
  script.refusal = new CodedError("QUEUE_NOT_FOUND", "there is no queue mail");
  script.hasTopic = false;
  return script;
}

function watch(call: unknown): { state: string } {
  const seen = { state: "waiting" };
  Promise.resolve(call).then(
    () => (seen.state = "resolved"),
    (error: CodedError) => (seen.state = error.code),
  );
  return seen;
}

describe.each([
  ["work", "QUEUE_NOT_FOUND", (log: Stratalog) => mail(log).work({ handler() {} })],
  ["jobs", "QUEUE_NOT_FOUND", (log: Stratalog) => mail(log).jobs().next()],
  ["add", "QUEUE_NOT_FOUND", (log: Stratalog) => mail(log).add({ value: "x" })],
] as const)("%s, before its queue exists,", (_name, code, call) => {
  it("waits and warns during the first requestTimeoutMs, and not later", async () => {
    const { log, time, warnings } = withoutQueue(PATIENT);
    const early = watch(call(log));
    await time.advanceAsync(55_000);
    expect(early.state).toBe("waiting");
    expect(warnings).toEqual([expect.stringMatching(/^waiting: there is no \w+ mail/)]);
    await time.advanceAsync(11_000);
    const late = watch(call(log));
    await time.advanceAsync(6_000);
    expect([early.state, late.state]).toEqual([code, code]);
  });

  it("fails within seconds without that option", async () => {
    const { log, time } = withoutQueue();
    const seen = watch(call(log));
    await time.advanceAsync(6_000);
    expect(seen.state).toBe(code);
  });
});

it("a send to a missing topic fails within seconds, so that its program can create it", async () => {
  const { log, time } = withoutQueue(PATIENT);
  const seen = watch(log.producer().send({ topic: "mail", value: "x" }));
  await time.advanceAsync(6_000);
  expect(seen.state).toBe("UNKNOWN_TOPIC_OR_PARTITION");
});

describe("a wait for a queue's creation", () => {
  it("lets workers and loops go on once the queue exists", async () => {
    const script = withoutQueue(PATIENT);
    const { log, time } = script;
    const calls = [
      watch(mail(log).work({ handler: () => new Promise(() => {}) })),
      watch(mail(log).jobs().next()),
    ];
    await time.advanceAsync(20_000);
    [script.refusal, script.hasTopic] = [undefined, true];
    script.add(2);
    await time.advanceAsync(2_000);
    expect(calls.map(({ state }) => state)).toEqual(["resolved", "resolved"]);
  });

  it("ends with its signal, or when the queue object closes", async () => {
    const { log, time } = withoutQueue(PATIENT);
    const [queue, stop] = [mail(log), new AbortController()];
    const calls = [
      watch(queue.work({ handler() {}, signal: stop.signal })),
      watch(queue.work({ handler() {} })),
      watch(queue.jobs().next()),
      watch(queue.add({ value: "x" })),
    ];
    await time.advanceAsync(3_000);
    stop.abort();
    await time.advanceAsync(1);
    void queue.close({ timeoutMs: 100 });
    await time.advanceAsync(1_000);
    expect(calls.map(({ state }) => state)).toEqual(["ABORTED", "CLOSED", "resolved", "CLOSED"]);
  });
});
