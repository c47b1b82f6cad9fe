// The SDK's transport against a gRPC port whose calls end when the test says so.
import { CodedError, machineTime, silentLogger } from "@stratalog/base";
import { postponeTimers } from "@stratalog/base/testing";
import type { CallsRequest, CallsResponse, Input } from "@stratalog/protocol";
import type { Call } from "@stratalog/services";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { BulkChannel } from "../../../packages/client/src/grpc/bulk-channel.ts";
import { CALLS } from "../../../packages/client/src/grpc/bulk-methods.ts";
import { grpcTransport } from "../../../packages/client/src/grpc/grpc-connection.ts";
import { StreamWriter } from "../../../packages/server/gateways/src/grpc/stream-writer.ts";
import type { ListenerLimits } from "../../../packages/server/gateways/src/grpc/grpc-listener.ts";
import { startPort } from "../../../packages/server/gateways/src/testing/running-port.ts";

const PATH = "/stratalog.v1.TransactionService/InitTransactions";
const IN_DOUBT = { code: "REQUEST_TIMED_OUT", outcomeUnknown: true };

interface Run extends Call {
  /** Answers with this text, or else with the request's. */
  answer(text?: string): void;
  fail(error: Error): void;
}

/** Makes the broker end each call stream before its greeting, as a proxy that refuses the method does. */
function refuseCallStreams() {
  const write = vi.spyOn(StreamWriter.prototype, "write").mockImplementation(() => {
    throw new CodedError("UNSUPPORTED_VERSION", "the method is not allowed");
  });
  onTestFinished(() => write.mockRestore());
  return write;
}

async function start(limits: Partial<ListenerLimits> = {}) {
  const api = await startPort({ limits });
  const runs: Run[] = [];
  const counted: string[] = [];
  const init = async ({ transactionalId }: { transactionalId: string }, call: Call) => {
    const outcome = new Promise<string>((resolve, reject) => {
      runs.push({ ...call, answer: (text = transactionalId) => resolve(text), fail: reject });
    });
    return { transactionalId: transactionalId === "quick" ? "quick" : await outcome };
  };
  Object.assign(api.services.transactions, { init });
  const answered = (method: string, code: string) => counted.push(`${method} ${code}`);
  Object.assign(api.metrics, { answered });
  const options = { ...machineTime, logger: silentLogger, address: `127.0.0.1:${api.port}` };
  let skippedMs = 0;
  const clock = { ...options.clock, monotonicMs: () => options.clock.monotonicMs() + skippedMs };
  const connection = grpcTransport({ ...options, clock }).connect(options.address);
  const channel = new BulkChannel(CALLS, options);
  onTestFinished(async () => {
    connection.close();
    channel.close();
    await api[Symbol.asyncDispose]();
  });
  return {
    api,
    connection,
    runs,
    counted,
    skip: (ms: number) => (skippedMs += ms),
    /** Resolves with the text of the response, or with the error. */
    call: (transactionalId: string, { timeoutMs = 60_000, signal }: Partial<Call> = {}) =>
      connection
        .call("TransactionService", "initTransactions", { transactionalId }, { timeoutMs, signal })
        .then(
          ({ writer }) => writer?.transactionalId,
          (error: unknown) => error,
        ),
    started: (count: number) => expect.poll(() => runs.length).toBe(count),
    /** Opens a stream without the SDK's rules, and sends these messages. */
    send: (...messages: readonly Input<CallsRequest>[]) => {
      const answers: CallsResponse["answers"][number][] = [];
      const end = Promise.withResolvers<CodedError>();
      const onMessage = (message: CallsResponse) => answers.push(...message.answers);
      const stream = channel.open({ onMessage, onEnd: (error) => end.resolve(error) });
      for (const message of messages) stream.write({ method: PATH, ...message });
      return { stream, answers, ended: end.promise };
    },
  };
}

describe.each([
  { way: "on a call stream", streamCount: 1 },
  { way: "that falls back to its unary method", streamCount: 0 },
])("a call $way", ({ streamCount }) => {
  beforeEach(() => {
    if (streamCount === 0) refuseCallStreams();
  });

  it("runs once, gets its own answer in any order, and is counted under its method", async () => {
    const { api, call, runs, started, counted } = await start();
    const names = Array.from({ length: 50 }, (_, at) => `call-${at}`);
    const calls = names.map((name) => call(name));
    await started(names.length);
    for (const run of runs.toReversed()) run.answer();
    expect(await Promise.all(calls)).toEqual(names);
    expect(counted).toEqual(names.map(() => `${PATH} OK`));
    expect(api.metrics.openStreamCount).toBe(streamCount);
    await expect.poll(() => api.listener.connectionCount).toBe(1);
  });

  it("fails alone, with the leader's address and without the text of a bug", async () => {
    const { call, runs, started } = await start();
    const calls = ["moved", "bug", "huge", "fine"].map((name) => call(name));
    await started(4);
    runs[0]!.fail(new CodedError("NOT_COORDINATOR", "moved", { details: { leaderId: 2 } }));
    runs[1]!.fail(new Error("secret"));
    runs[2]!.answer("x".repeat(17 * 1024 * 1024));
    runs[3]!.answer();
    expect(await Promise.all(calls)).toMatchObject([
      { code: "NOT_COORDINATOR", details: { leaderHost: "b2.test" } },
      { code: "INTERNAL", message: expect.not.stringContaining("secret") },
      { code: "MESSAGE_TOO_LARGE" },
      "fine",
    ]);
  });

  it("is cancelled on the broker by its signal, and by closing the client", async () => {
    onTestFinished(postponeTimers(30_000));
    const { call, runs, started, connection } = await start();
    const controller = new AbortController();
    const [aborted, closed] = [call("a", { signal: controller.signal }), call("b")];
    await started(2);
    controller.abort();
    expect(await aborted).toMatchObject({ code: "ABORTED", outcomeUnknown: true });
    const states = () => runs.map(({ signal }) => signal.aborted);
    await expect.poll(states).toEqual([true, false]);
    connection.close();
    expect(await closed).toMatchObject({ code: "CLOSED", outcomeUnknown: true });
    await expect.poll(states).toEqual([true, true]);
  });

  it("times out, and its late answer reaches no other call", async () => {
    const { call, runs } = await start();
    await call("quick", { timeoutMs: 200_000 });
    expect(runs[0]!.timeoutMs).toBeGreaterThan(100_000);
    expect(await call("late", { timeoutMs: 50 })).toMatchObject(IN_DOUBT);
    runs[1]?.answer();
    expect(await call("quick")).toBe("quick");
  });

  it("is answered by a broker that stops", async () => {
    const { api, call, runs, started } = await start();
    const calls = [call("done"), call("cut")];
    await started(2);
    const stopped = api.listener.stop(600_000);
    runs[0]!.answer();
    runs[1]!.fail(new CodedError("ABORTED", "the signal has aborted"));
    expect(await Promise.all(calls)).toMatchObject(["done", { code: "BROKER_NOT_AVAILABLE" }]);
    await stopped;
  });

  it("is in doubt, and is not sent again, when its connection is cut", async () => {
    const { api, call, started } = await start();
    const cut = call("write");
    await started(1);
    await api.listener.stop(0);
    expect(await cut).toMatchObject(IN_DOUBT);
  });
});

describe("a call stream", () => {
  it.each([
    ["a large call", ["a", "x".repeat(20_000)]],
    ["a call beyond its limit", ["a", "b", "c"]],
  ])("gives up its connection for the unary one after %s", async (_, names) => {
    const { api, call, runs, started } = await start({ streamsPerConnection: 2 });
    const calls = names.map((name) => call(name));
    await started(names.length);
    for (const run of runs) run.answer();
    expect(await Promise.all(calls)).toEqual(names);
    expect([await call("quick"), runs.length]).toEqual(["quick", names.length + 1]);
    await expect.poll(() => api.listener.connectionCount).toBe(1);
  });

  it("replaces the unary connection once a stream is allowed, and answers its calls", async () => {
    const refusal = refuseCallStreams();
    const { api, call, runs, started, skip } = await start();
    const unary = call("unary");
    await started(1);
    refusal.mockRestore();
    skip(30_000);
    expect([await call("quick"), api.metrics.openStreamCount]).toEqual(["quick", 1]);
    runs[0]!.answer();
    expect(await unary).toBe("unary");
    await expect.poll(() => api.listener.connectionCount).toBe(1);
  });

  it("drops the response of a cancelled call that waits for a slow line", async () => {
    const { send, runs, started, counted } = await start();
    const { stream, answers } = send({ id: 1 }, { id: 2 });
    await started(2);
    const write = vi.spyOn(StreamWriter.prototype, "write").mockImplementationOnce(() => {});
    onTestFinished(() => write.mockRestore());
    for (const run of runs) run.answer("large");
    await expect.poll(() => counted.length).toBe(2);
    stream.write({ id: 2, cancel: true });
    stream.write({ id: 3, method: PATH });
    await started(3);
    const [, onReleased] = write.mock.calls[0]!;
    onReleased!();
    await expect.poll(() => answers).toMatchObject([{ id: 2, error: { code: "ABORTED" } }]);
  });

  it("does not send a call that was aborted before the greeting", async () => {
    const { call, runs } = await start();
    const controller = new AbortController();
    const aborted = call("early", { signal: controller.signal });
    controller.abort();
    expect(await aborted).toMatchObject({ code: "ABORTED", outcomeUnknown: false });
    expect([await call("quick"), runs.length]).toEqual(["quick", 1]);
  });

  it.each(["idleMs", "ageMs"])("ends with its connection after %s", async (limit) => {
    const { api, send } = await start({ [limit]: 1_000 });
    expect(await send().ended).toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
    await expect.poll(() => api.listener.connectionCount).toBe(0);
  });

  it("aborts a call at its deadline, and answers a malformed one", async () => {
    const { send, runs } = await start();
    const { answers } = send({ id: 1, timeoutMs: 1 }, { id: 2, request: Uint8Array.of(255) });
    await expect.poll(() => runs[0]?.signal.aborted).toBe(true);
    await expect.poll(() => answers).toMatchObject([{ id: 2, error: { code: "INVALID_REQUEST" } }]);
  });

  it.each([
    ["does not list", [{ method: "/stratalog.v1.AccessService/BeginLogIn" }]],
    ["not answered yet", [{ id: 1 }, { id: 1 }]],
    ["at most 2 calls", [{ id: 1 }, { id: 2 }, { id: 3 }]],
    ["must be unary", [{ request: new Uint8Array(20_000) }]],
  ])("ends when a client breaks its rules: %s", async (text, messages) => {
    const { send, call } = await start({ streamsPerConnection: 2 });
    const { code, message } = await send(...messages).ended;
    expect([code, message]).toEqual(["INVALID_REQUEST", expect.stringContaining(text)]);
    expect(await call("quick")).toBe("quick");
  });

  it("is the only one on its connection", async () => {
    const { send } = await start();
    send();
    expect((await send().ended).message).toContain("has a call stream");
  });
});
