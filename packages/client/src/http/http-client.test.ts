// The rules of retries, with a scripted `fetch`. test/features/http has the client on a gateway.
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  CodedError,
  connect,
  type HttpClient,
  type HttpConnectOptions,
  PartialBatchError,
} from "./index.ts";
import { joinCursor } from "../replay/core/topic-cursor.ts";

type Step = () => Response | Promise<Response>;

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

/** A client whose requests get these answers. The last one repeats. */
function scripted(steps: readonly Step[], options: Partial<HttpConnectOptions> = {}) {
  const requests: { url: URL; init: RequestInit; atMs: number }[] = [];
  const fetch = async (url: string, init: RequestInit) => {
    requests.push({ url: new URL(url), init, atMs: performance.now() });
    return await (steps[requests.length - 1] ?? steps.at(-1)!)();
  };
  const parameters = (name: string) => requests.map(({ url }) => url.searchParams.get(name));
  return { log: connect({ url: "https://log.test", fetch, ...options }), requests, parameters };
}

/** The result or the error of a call, while virtual time passes. */
async function ended(call: Promise<unknown>) {
  let outcome: { value: unknown } | undefined;
  const note = (value: unknown) => void (outcome = { value });
  void call.then(note, note);
  for (let second = 0; second < 3_600; second++) {
    await vi.advanceTimersByTimeAsync(1_000);
    if (outcome !== undefined) return outcome.value;
  }
  throw new Error("the call has not ended within an hour");
}

const place = { topic: "t", partition: 0, offset: "7", duplicate: false };
const answer = (body: object) => () => Response.json(body);
const stored = answer({ results: [place] });
const lost = () => Promise.reject(new TypeError("fetch failed"));
const silent = () => new Promise<never>(() => {});
const proxy =
  (status: number, headers = {}) =>
  () =>
    new Response("<html>", { status, headers });
const problemBody = (status: number, code: string, fields = {}) => ({
  status,
  code,
  detail: "refused; nothing was stored",
  details: {},
  retriable: new CodedError(code as never, "").retriable,
  outcomeUnknown: false,
  ...fields,
});
const problem =
  (status: number, code: string, fields = {}, headers = {}) =>
  () =>
    Response.json(problemBody(status, code, fields), { status, headers });
const busy = problem(503, "THROTTLED", {}, { "retry-after": "3" });
const denied = problem(403, "ACCESS_DENIED");
const doubt = problem(504, "REQUEST_TIMED_OUT", { outcomeUnknown: true });
const record = { topic: "t", value: "v" };

describe("a write", () => {
  const doubts = { lost, silent, "a proxy's 502": proxy(502), "a proxy's 503": proxy(503), doubt };

  it.each(Object.entries(doubts))("is repeated only with an id after: %s", async (_, step) => {
    const without = scripted([step, stored]);
    const error = await ended(without.log.producer().send(record));
    expect(error).toBeInstanceOf(CodedError);
    expect([error.retriable, error.outcomeUnknown, without.requests.length]).toEqual([
      true,
      true,
      1,
    ]);
    const { log } = scripted([step, stored]);
    expect((await ended(log.producer().send({ ...record, id: "a" }))).offset).toBe(7n);
  });

  it("is repeated without an id if nothing was stored, after Retry-After", async () => {
    const { log, requests } = scripted([busy, stored]);
    expect((await ended(log.producer().send(record))).offset).toBe(7n);
    expect(requests[1]!.atMs - requests[0]!.atMs).toBeGreaterThanOrEqual(3_000);
  });

  it.each([
    new TypeError("fetch failed", { cause: { code: "ECONNREFUSED" } }),
    new TypeError("fetch failed", { cause: { code: "ENOTFOUND" } }),
    new TypeError("fetch failed", { cause: { code: "CERT_HAS_EXPIRED" } }),
    Object.assign(new Error("wrong name"), { code: "ERR_TLS_CERT_ALTNAME_INVALID" }),
    Object.assign(new Error("Unable to connect"), { code: "ConnectionRefused" }),
  ])("is repeated without an id if there was no connection (%#)", async (thrown) => {
    const refused = () => Promise.reject(thrown);
    expect((await ended(scripted([refused, stored]).log.producer().send(record))).offset).toBe(7n);
    const error = await ended(scripted([refused]).log.producer().send(record));
    expect([error.code, error.outcomeUnknown]).toEqual(["BROKER_NOT_AVAILABLE", false]);
  });

  it("may be stored if Bun, which resends it on a reused connection, reports a refusal", async () => {
    vi.stubGlobal("Bun", {});
    onTestFinished(() => void vi.unstubAllGlobals());
    const thrown = Object.assign(new Error("Unable to connect"), { code: "ConnectionRefused" });
    const producer = scripted([() => Promise.reject(thrown)]).log.producer();
    expect((await ended(producer.send({ ...record, id: "a" }))).outcomeUnknown).toBe(true);
    expect((await ended(producer.send(record))).outcomeUnknown).toBe(false);
  });

  it("is known not to be stored if a proxy refuses its size", async () => {
    const error = await ended(
      scripted([proxy(413)])
        .log.producer()
        .send(record),
    );
    expect([error.code, error.outcomeUnknown]).toEqual(["MESSAGE_TOO_LARGE", false]);
    expect(error.message).toContain("a proxy has refused the request as too large");
  });

  it("asks for a connection of its own unless it has an id", async () => {
    const { log, requests } = scripted([stored]);
    await log.producer().send(record);
    await log.producer().send({ ...record, id: "a" });
    expect(requests.map(({ init }) => init.keepalive)).toEqual([false, undefined]);
  });

  it("has a body that Deno cannot send again unless it has an id", async () => {
    vi.stubGlobal("Deno", {});
    onTestFinished(() => void vi.unstubAllGlobals());
    const { log, requests } = scripted([stored]);
    await log.producer().send(record);
    await log.producer().send({ ...record, id: "a" });
    expect(requests.map(({ init }) => init.body)).toEqual([expect.any(Blob), expect.any(String)]);
  });

  it("rounds a job's times up, as the SDK does", async () => {
    const { log, requests } = scripted([stored]);
    const jobs = [{ delayMs: 1500.5, backoffMs: 0.1 }, { at: 2e12 + 0.5 }, { delayMs: -0.5 }];
    await log.queue({ name: "q" }).addBatch(jobs.map((job) => ({ value: 1, ...job })));
    expect(requests[0]!.init.body.split("\n").map((line) => JSON.parse(line))).toMatchObject([
      { delayMs: 1501, backoffMs: 1 },
      { at: 2e12 + 1 },
      { delayMs: -0.5 },
    ]);
  });

  it("that deletes an entity is repeated only with an id, and one that cancels never", async () => {
    const deleted = answer({ ...place, revision: "none" });
    const deletion = (options: object) =>
      ended(scripted([lost, deleted]).log.stream({ topic: "t" }).delete("k", options));
    expect(await deletion({})).toMatchObject({ outcomeUnknown: true });
    expect(await deletion({ id: "a" })).toMatchObject({ revision: "none" });
    const cancel = (first: Step) =>
      ended(
        scripted([first, answer({ outcome: "cancelled" })])
          .log.queue({ name: "q" })
          .cancel("0.7"),
      );
    expect(await cancel(lost)).toMatchObject({ outcomeUnknown: true });
    expect(await cancel(busy)).toBe("cancelled");
  });

  it("backs off, and ends within its time limit with the last refusal", async () => {
    const { log, requests } = scripted([problem(503, "THROTTLED")], { timeoutMs: 20_000 });
    const error = await ended(log.producer().send(record));
    expect([error.code, error.outcomeUnknown]).toEqual(["THROTTLED", false]);
    expect(requests.length).toBeGreaterThan(5);
    expect(requests.length).toBeLessThan(16);
    expect(requests.at(-1)!.atMs - requests[0]!.atMs).toBeLessThan(20_000);
  });

  it("starts no attempt that the time limit would turn into a doubt", async () => {
    const slow = () => new Promise<Response>((end) => setTimeout(() => end(busy()), 25_000));
    const error = await ended(scripted([slow]).log.producer().send(record));
    expect([error.code, error.outcomeUnknown]).toEqual(["THROTTLED", false]);
  });

  it("stays in doubt when a later attempt is refused", async () => {
    const { log } = scripted([lost, denied]);
    const error = await ended(log.producer().send({ ...record, id: "a" }));
    expect([error.code, error.outcomeUnknown]).toEqual(["ACCESS_DENIED", true]);
    expect(error.message).not.toContain("nothing was stored");
  });

  it.each([
    ["UNKNOWN_TOPIC_OR_PARTITION", false, problem(404, "UNKNOWN_TOPIC_OR_PARTITION")],
    ["INVALID_CONFIG", true, proxy(404)],
    ["INVALID_CONFIG", true, proxy(200)],
    ["INVALID_CONFIG", true, answer({})],
    ["INVALID_CONFIG", true, proxy(307, { location: "https://other.test" })],
  ])("fails at once with %s (%#)", async (code, isUnknown, step) => {
    const { log, requests } = scripted([step, stored]);
    const error = await ended(log.producer().send({ ...record, id: "a" }));
    expect([error.code, error.outcomeUnknown]).toEqual([code, isUnknown]);
    expect(requests.map(({ init }) => init.redirect)).toEqual(["manual"]);
  });

  it("is in doubt after an abort only if a request was in flight", async () => {
    for (const [step, isUnknown] of [
      [silent, true],
      [busy, false],
    ] as const) {
      const controller = new AbortController();
      setTimeout(() => controller.abort(), 1_000);
      const { signal } = controller;
      const error = await ended(scripted([step]).log.producer().send(record, { signal }));
      expect([error.code, error.outcomeUnknown]).toEqual(["ABORTED", isUnknown]);
    }
  });
});

describe("a batch", () => {
  const failed = { status: "failed", error: { code: "THROTTLED", message: "busy" } };
  const outcomes = [{ status: "stored", result: place }, failed];
  const partly = problem(504, "THROTTLED", { outcomeUnknown: true, outcomes });

  it.each([
    [["stored", "failed"], undefined, [partly, stored]],
    [["unknown", "unknown"], undefined, [lost, stored]],
    [["stored", "failed"], "b", [partly, denied]],
    [["stored", "unknown"], "b", [lost, partly, denied]],
    [["stored", "unknown"], "b", [partly, lost, denied]],
  ])("has the outcomes %j of all its attempts (%#)", async (statuses, id, steps) => {
    const records = [
      { value: 1, id: "a" },
      { value: 2, id },
    ];
    const error = await ended(scripted(steps).log.producer().sendBatch({ topic: "t", records }));
    expect(error).toBeInstanceOf(PartialBatchError);
    expect(error.outcomes.map(({ status }) => status)).toEqual(statuses);
  });
});

const recordAt = (offset: number) => ({ partition: 0, offset: String(offset), headers: [] });
const event = (offset: number) =>
  `id: c${offset}\ndata: ${JSON.stringify({ ...recordAt(offset), text: `é${offset}` })}\n\n`;
const named = (name: string, id: string) => `event: ${name}\nid: ${id}\ndata: {}\n\n`;
const failing = (status: number, code: string) =>
  `event: problem\ndata: ${JSON.stringify(problemBody(status, code))}\n\n`;

/** A stream that arrives byte by byte. */
function stream(text: string, end: "closes" | "is silent" = "closes"): Step {
  const start = (controller: ReadableStreamDefaultController) => {
    for (const byte of new TextEncoder().encode(text)) controller.enqueue(Uint8Array.of(byte));
    if (end === "closes") controller.close();
  };
  const headers = { "content-type": "text/event-stream" };
  return () => new Response(new ReadableStream({ start }), { headers });
}

async function textsOf(records: AsyncIterable<{ text(): string | null }>, count = Infinity) {
  const texts = [];
  for await (const each of records) if (texts.push(each.text()) === count) break;
  return texts;
}

describe("a proxy's 404, once the gateway has answered", () => {
  const outage = Array<Step>(100).fill(proxy(404));

  it("does not end a read that follows, or a wait", async () => {
    const { log } = scripted([stream(named("cursor", "c0")), ...outage, stream(event(1))]);
    expect(await ended(textsOf(log.replay({ topic: "t", follow: true }), 1))).toEqual(["é1"]);
    const done = answer({ ...place, state: "finished", outcome: "done" });
    const waiting = scripted([answer({ ...place, state: "waiting" }), ...outage, done]);
    const end = await ended(waiting.log.queue({ name: "q" }).wait("0.7"));
    expect(end).toMatchObject({ outcome: "done" });
  });

  it("has a write repeated only with an id", async () => {
    const { log } = scripted([stored, proxy(404), proxy(404), stored]);
    await log.producer().send(record);
    expect(await ended(log.producer().send(record))).toMatchObject({ outcomeUnknown: true });
    expect((await ended(log.producer().send({ ...record, id: "a" }))).offset).toBe(7n);
  });
});

describe("in Next.js", () => {
  it("no request may be answered from the cache", async () => {
    const page = answer({ records: [], revision: "none" });
    const { log, requests } = scripted([stored, page, stream(event(1))]);
    await log.producer().send(record);
    await log.stream({ topic: "t" }).read("k");
    await ended(textsOf(log.replay({ topic: "t", follow: true }), 1));
    expect(requests.map(({ init }) => init.next)).toEqual(Array(3).fill({ revalidate: 0 }));
  });

  it("the error that marks a page as dynamic is passed on at once", async () => {
    const dynamic = Object.assign(new Error("dynamic"), { digest: "DYNAMIC_SERVER_USAGE" });
    const { log, requests } = scripted([() => Promise.reject(dynamic)]);
    expect(await ended(log.stream({ topic: "t" }).read("k"))).toBe(dynamic);
    expect(await ended(textsOf(log.replay({ topic: "t", follow: true })))).toBe(dynamic);
    expect(requests).toHaveLength(2);
  });
});

describe("a replay that does not follow", () => {
  const at = (...offsets: number[]) => joinCursor("t", offsets);
  /** Each record is written as "PARTITION/OFFSET". */
  const page = (cursor: string, places: string[] = [], hasMore = true) => {
    const records = places.map((text) => {
      const [partition, offset] = text.split("/");
      return { partition: Number(partition), offset, text, headers: [] };
    });
    return answer({ records, cursor, hasMore });
  };

  it("has a cursor after each record, and keeps its end through failures", async () => {
    const { log, parameters } = scripted([
      page(at(9, 4)),
      page(at(3, 2), ["0/1", "1/0", "0/2"]),
      lost,
      page(at(3, 2)),
      page(at(9, 4), ["1/3"], false),
    ]);
    const replay = log.replay({ topic: "t" });
    const cursors = async () => {
      const seen = [];
      for await (const _record of replay) seen.push(replay.cursor);
      return [...seen, replay.cursor];
    };
    expect(await ended(cursors())).toEqual([at(2, 0), at(2, 1), at(3, 1), at(9, 4), at(9, 4)]);
    expect(parameters("cursor")).toEqual([null, null, at(3, 2), at(3, 2), at(3, 2)]);
    expect(parameters("to")).toEqual([null, ...Array(4).fill(at(9, 4))]);
  });

  it.each([problem(400, "INVALID_REQUEST"), proxy(414)])(
    "drops the records beyond its end itself if `to` is refused (%#)",
    async (refusal) => {
      const { log, parameters } = scripted([
        page(at(1, 1)),
        refusal,
        page(at(3, 0, 1), ["0/0", "0/1", "2/0", "0/2"]),
        page(at(4, 2, 1), ["0/3", "1/0", "1/1"]),
      ]);
      const replay = log.replay({ topic: "t" });
      expect(await ended(textsOf(replay))).toEqual(["0/0", "1/0"]);
      expect(replay.cursor).toBe(at(1, 1, 0));
      expect(parameters("to")).toEqual([null, at(1, 1), null, null]);
    },
  );

  it("never moves its cursor back", async () => {
    const { log } = scripted([page(at(2)), page(at(5), [], false)]);
    const replay = log.replay({ topic: "t", from: { cursor: at(5) } });
    expect([await ended(textsOf(replay)), replay.cursor]).toEqual([[], at(5)]);
  });

  it("waits for a slow search, but not for a long outage", async () => {
    const late = page(at(9), ["0/8"], false);
    const slow = () => new Promise<Response>((end) => setTimeout(() => end(late()), 25_000));
    const read = (...steps: Step[]) =>
      ended(textsOf(scripted(steps, { timeoutMs: 2_000 }).log.replay({ topic: "t", key: "k" })));
    expect(await read(page(at(9)), slow)).toEqual(["0/8"]);
    expect(await read(page(at(9)), lost)).toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
    expect(await read(page(at(9)), page(at(1)))).toMatchObject({ code: "REQUEST_TIMED_OUT" });
    expect(await read(page(at(9)), problem(400, "INVALID_REQUEST"))).toMatchObject({
      code: "INVALID_REQUEST",
    });
  });
});

describe("a read", () => {
  it.each([undefined, null, ""])("is refused with the key %o, and would read all keys", (key) => {
    const { log } = scripted([stored]);
    expect(() => log.replay({ topic: "t", key })).toThrow("key is");
    expect(() => log.stream({ topic: "t" }).follow({ key })).toThrow("key is");
  });

  it("that follows resumes at its cursor after a cut, a 502, silence and a problem", async () => {
    const { log, parameters, requests } = scripted([
      stream(named("cursor", "c0") + event(1) + event(2).slice(0, -1)),
      proxy(502),
      stream(named("cursor", "c1") + event(2), "is silent"),
      stream(named("cursor", "c2") + failing(503, "THROTTLED")),
      stream(named("cursor", "c2") + event(3) + named("caughtUp", "c9"), "is silent"),
    ]);
    const replay = log.replay({ topic: "t", from: "latest", follow: true });
    expect(await ended(textsOf(replay, 3))).toEqual(["é1", "é2", "é3"]);
    expect(parameters("cursor")).toEqual([null, "c1", "c1", "c2", "c2"]);
    expect(replay.cursor).toBe("c3");
    expect(requests.every(({ init }) => init.signal?.aborted)).toBe(true);
  });

  it("that follows outlasts a long outage only if it has started", async () => {
    const start = stream(named("cursor", "c0"));
    const outage = [...Array<Step>(100).fill(lost), stream(event(1))];
    const read = (steps: Step[]) =>
      ended(textsOf(scripted(steps).log.replay({ topic: "t", follow: true }), 1));
    expect(await read([start, ...outage])).toEqual(["é1"]);
    expect(await read(outage)).toMatchObject({
      code: "BROKER_NOT_AVAILABLE",
      outcomeUnknown: false,
    });
  });

  it.each([undefined, {}])("that follows fails at once if the body is %j", async (body) => {
    const headers = new Headers({ "content-type": "text/event-stream" });
    const { log, requests } = scripted([() => ({ ok: true, headers, body })]);
    const error = await ended(textsOf(log.replay({ topic: "t", follow: true })));
    expect([error.code, requests.length]).toEqual(["INVALID_CONFIG", 1]);
  });

  it("ends with a problem that will not pass", async () => {
    const { log } = scripted([stream(event(1) + failing(401, "AUTHENTICATION_FAILED"))]);
    const error = await ended(textsOf(log.replay({ topic: "t", follow: true })));
    expect(error.code).toBe("AUTHENTICATION_FAILED");
  });

  const page = (offsets: number[], revision: string, next?: string) => {
    const records = offsets.map((at) => ({ ...recordAt(at), revision: `${at}`, text: `${at}` }));
    return answer({ records, revision, next });
  };

  it("of an entity repeats a page, and ends at the revision that it reports", async () => {
    const { log, parameters } = scripted([page([1], "2", "2"), proxy(502), page([2, 3], "3")]);
    const result = await ended(log.stream({ topic: "t" }).read("k"));
    expect(result).toMatchObject({ events: [1, 2], revision: "2" });
    expect(parameters("from")).toEqual([null, "2", "2"]);
  });

  it("of an entity starts again if that is deleted between two pages", async () => {
    const { log } = scripted([page([1], "2", "2"), page([4], "4")]);
    const result = await ended(log.stream({ topic: "t" }).read("k"));
    expect(result).toMatchObject({ events: [4], revision: "4" });
  });

  it("of a result waits through an outage", async () => {
    const done = { ...place, state: "finished", outcome: "done", result: { text: "[1]" } };
    const waiting = answer({ ...place, state: "waiting" });
    const { log } = scripted([waiting, ...Array<Step>(100).fill(lost), waiting, answer(done)]);
    expect(await ended(log.queue({ name: "q" }).result("0.7"))).toEqual([1]);
  });
});

describe("input", () => {
  it.each([
    { url: "http://log.test", token: "secret" },
    { url: "http://127.0.0.1.log.test", token: "secret" },
    { url: "https://user:secret@log.test" },
    { url: "https://log.test?secret" },
    { url: "log.test:9640" },
    { url: undefined },
    { url: "https://log.test", token: "" },
    { url: "https://log.test", token: "secret\nmore" },
    { url: "https://log.test", auth: { token: "secret" } },
  ])("is refused by connect, which shows no secret: %j", async (options) => {
    const error = await ended((async () => connect(options as never))());
    expect(error.code).toBe("INVALID_CONFIG");
    expect(error.message).not.toContain("secret");
  });

  it.each([
    { url: "http://127.0.0.1:9640" },
    { url: "http://[::1]:9640/" },
    { url: "http://log.test/log/", insecure: true },
  ])("lets the token go to %j", async (options) => {
    const { log, requests } = scripted([stored], { ...options, token: "secret\n" });
    await ended(log.producer().send(record));
    expect(requests[0]!.url.href).toBe(
      `${options.url.replace(/\/$/, "")}/v1/topics/t/records/batch`,
    );
    expect(requests[0]!.init.headers).toMatchObject({ authorization: "Bearer secret" });
  });

  const calls: Record<string, (log: HttpClient) => unknown> = {
    "it takes no options": (log) => log.producer({ acks: 1 }),
    'write "key"': (log) => log.replay({ topic: "t", keys: ["a"] }),
    "from is an object; it must be": (log) =>
      log.replay({ topic: "t", from: { cursor: undefined } }),
    "name of the topic": (log) => log.producer().send({ ...record, topic: ".." }),
    "value is missing": (log) => log.producer().send({ topic: "t" }),
    "it must be a string": (log) => log.producer().send({ ...record, id: 5 }),
    "a plain object": (log) => log.producer().send({ ...record, headers: new Map([["a", "b"]]) }),
    "as JSON": (log) => log.producer().send({ ...record, value: new Map([["a", "b"]]) }),
    'write "delayMs"': (log) => log.queue({ name: "q" }).add({ value: 1, delay: 5 }),
    '"priority"': (log) => log.queue({ name: "q" }).add({ value: 1 }, { priority: 5 }),
    "name of the job": (log) => log.queue({ name: "q" }).get({}),
    "key must be": (log) => log.stream({ topic: "t" }).read(""),
    "followEntity: key must be": (log) => log.stream({ topic: "t" }).followEntity(undefined),
    "use after": (log) => log.stream({ topic: "t" }).followEntity("k", { from: "7" }),
    '"erase"': (log) => log.stream({ topic: "t" }).delete("k", { erase: true }),
    "expected is undefined": (log) =>
      log.stream({ topic: "t" }).delete("k", { expected: undefined }),
    "and then the options": (log) => log.queue({ name: "q" }).cancel({ key: "k", abort: true }),
    "pass a job or { key }": (log) => log.queue({ name: "q" }).cancel({ key: undefined }),
    "without spaces": (log) => log.stream({ topic: "t" }).append("k", [1], { id: "a " }),
    "is undefined": (log) => log.stream({ topic: "t" }).append("k", [1], { expected: undefined }),
  };

  it.each(Object.entries(calls))("is refused before any request: %s", async (words, call) => {
    const { log, requests } = scripted([stored]);
    const error = await ended((async () => call(log))());
    expect(error).toBeInstanceOf(CodedError);
    expect(error.message).toContain(words);
    expect(requests).toEqual([]);
  });
});
