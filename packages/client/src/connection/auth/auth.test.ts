import { inspect } from "node:util";
import { OPEN_ACCESS, challengeScram, newUser, type ScramMechanism } from "@stratalog/access";
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../api/connect.ts";
import type { TokenConnection } from "../../ports/token-connection.ts";
import { FakeCluster } from "../../testing/fake-cluster.ts";
import { manualCluster } from "../../testing/manual-cluster.ts";
import { authTransport } from "./auth-transport.ts";
import { type LogIn, logInBy } from "./log-in.ts";

const adm = { user: "adm", password: "s3cret" };
const refusal = new CodedError("AUTHENTICATION_FAILED", "wrong");

/** Connections without sockets, whose calls answer with the token that they carry. */
function setUp(logIn: LogIn) {
  const time = new ManualTime();
  const echo = async (...args: { token: string }[]) => args[3]?.token;
  const transport = authTransport({
    clock: time,
    timers: time,
    logIn,
    objectionTo: (address) => (address === "far" ? "unencrypted" : undefined),
    transport: {
      connect: (address) =>
        ({ address, call: echo, close: () => {} }) as unknown as TokenConnection,
    },
  });
  const call = (address = "a"): Promise<unknown> =>
    transport
      .connect(address)
      .call("MetadataService", "getMetadata", {}, { timeoutMs: 300 })
      .catch((error: unknown) => error);
  return { time, call, transport };
}

describe("a session", () => {
  it("may be tried again when a token function fails that has worked before", async () => {
    const tokens = ["first"];
    const token = async () => tokens.pop() ?? Promise.reject(new Error("the issuer is away"));
    const logIn = logInBy({ token }, new ManualTime());
    const connection = {
      call: async () => ({ credential: "issuer" }),
    } as unknown as TokenConnection;
    await logIn(connection);
    await expect(logIn(connection)).rejects.toMatchObject({ retriable: true });
  });

  it("is shared, renewed in the background at two thirds, and never used after its end", async () => {
    let count = 0;
    const { time, call } = setUp(async () => ({ token: `t${++count}`, lifetimeMs: 3_000 }));
    expect(await Promise.all([call(), call()])).toEqual(["t1", "t1"]);
    time.advance(1_999);
    expect([await call("b"), count]).toEqual(["t1", 1]);
    time.advance(1);
    expect(await Promise.all([call(), call("b")])).toEqual(["t1", "t1"]);
    await time.advanceAsync(1);
    expect(await call()).toBe("t2");
    time.advance(3_000);
    expect(await call()).toBe("t3");
    expect(await call("far")).toMatchObject({ message: "unencrypted" });
  });

  it("ends on time when the wall clock is set back", async () => {
    let count = 0;
    const { time, call } = setUp(async () => ({ token: `t${++count}`, lifetimeMs: 3_000 }));
    expect(await call()).toBe("t1");
    time.wallMs = () => 0;
    time.advance(3_000);
    expect(await call()).toBe("t2");
  });

  it("does not wait for a silent broker, where a stream can still be cancelled", async () => {
    const { time, call, transport } = setUp(async ({ address }) =>
      address === "a" ? new Promise(() => {}) : { token: "t", lifetimeMs: Infinity },
    );
    const ends: string[] = [];
    const listener = { onMessage: () => {}, onEnd: ({ code }: CodedError) => void ends.push(code) };
    transport.connect("a").open("FetchService", "consume", listener).cancel();
    const stuck = call("a");
    expect(await call("b")).toBe("t");
    await time.advanceAsync(300);
    expect(await stuck).toMatchObject({ retriable: true, outcomeUnknown: false });
    expect(ends).toEqual(["CLOSED"]);
  });

  it("gives a refusal that came too late to the next call", async () => {
    const { time, call } = setUp(
      () => new Promise((_, reject) => void time.after(1_000, () => reject(refusal))),
    );
    void call();
    await time.advanceAsync(1_100);
    expect(await call()).toMatchObject({ code: "AUTHENTICATION_FAILED" });
  });
});

/** A broker that has adm's password for SHA-512 alone. */
async function scramBroker(forgedFinal?: string) {
  const user = { ...newUser("adm", 1), verifiers: (await verifiersOf(adm.password)).slice(1) };
  const state = { ...OPEN_ACCESS, users: OPEN_ACCESS.users.with("adm", user) };
  const tried: string[] = [];
  let challenge: ReturnType<typeof challengeScram>;
  type Request = { mechanism: ScramMechanism; clientFirst: string; clientFinal: string };
  const call = async (_service: string, method: string, request: Request) => {
    if (method === "beginLogIn") {
      tried.push(request.mechanism.slice(-3));
      challenge = challengeScram(state, request.mechanism, request.clientFirst, "nonce");
      return challenge;
    }
    const serverFinal = forgedFinal ?? challenge?.finish(request.clientFinal);
    if (serverFinal === undefined) throw refusal;
    return { serverFinal, token: "t", lifetimeMs: 1 };
  };
  return { tried, connection: { call } as unknown as TokenConnection };
}

describe("a login", () => {
  it("finds the mechanism of the password, and remembers it", async () => {
    const { tried, connection } = await scramBroker();
    const logIn = logInBy(adm, new ManualTime());
    await logIn(connection);
    await logIn(connection);
    expect(tried).toEqual(["256", "512", "512"]);
  });

  it.each([
    [3, "t"],
    [Infinity, "BROKER_NOT_AVAILABLE"],
  ])("repeats its proof behind a proxy that rotates over %d brokers", async (count, outcome) => {
    const { connection } = await scramBroker();
    const unknown = new CodedError("AUTHENTICATION_FAILED", "", { details: { isExpired: true } });
    let callCount = 0;
    const call = (service, method, request) => {
      if (method === "beginLogIn") callCount = 0;
      if (callCount++ % count !== 0) return Promise.reject(unknown);
      return connection.call(service, method, request);
    };
    const loggingIn = logInBy(adm, new ManualTime())({ call });
    expect(
      await loggingIn.then(
        ({ token }) => token,
        ({ code }) => code,
      ),
    ).toBe(outcome);
  });

  it("refuses a server that does not know the password", async () => {
    const { connection } = await scramBroker("v=AAAA");
    await expect(logInBy(adm, new ManualTime())(connection)).rejects.toThrow("did not prove");
  });

  it("takes the lifetime of a JWT from its claims", async () => {
    const time = new ManualTime();
    const token = `e30.${btoa(JSON.stringify({ exp: time.wallMs() / 1_000 + 60 }))}.x`;
    const connection = {
      call: async () => ({ credential: "issuer" }),
    } as unknown as TokenConnection;
    expect(await logInBy({ token }, time)(connection)).toEqual({ token, lifetimeMs: 60_000 });
  });

  it.each<[unknown, string]>([
    [adm, "does not implement the method"],
    [{ token: "slt_s3cret" }, "does not implement the method"],
    ["s3cret", "auth is of type string"],
    [{ user: "adm", password: 424_242 }, "password is of type number"],
    [{ username: "adm", password: "s3cret" }, 'write "user"'],
    [{ ...adm, token: "s3cret" }, "or a token"],
    [{ token: undefined }, "or a token"],
    [{ token: "s3cret\nmore" }, "without spaces"],
    [{ token: () => Promise.reject(new TypeError("s3cret")) }, "threw TypeError"],
  ])("by %o at a broker without users fails without the secret: %s", async (auth, says) => {
    const cluster = await FakeCluster.start();
    onTestFinished(() => cluster.stop());
    const use = async (): Promise<unknown> => {
      await using log = connect({ brokers: cluster.addresses, auth: auth as never });
      return await log.producer().send({ topic: "orders", value: "x" });
    };
    const shown = inspect(await use().catch((error: unknown) => error), { depth: 10 });
    expect(shown).toContain(says);
    expect(shown).not.toMatch(/s3cret|424242/);
  });

  it("beyond loopback needs tls or auth.insecure", async () => {
    // No client here makes a call, so none dials.
    const brokers = ["127.0.0.1.invalid:9095"];
    expect(() => connect({ brokers, auth: adm })).toThrow("unencrypted");
    await connect({ brokers, auth: adm, tls: true }).close();
    await connect({ brokers, auth: { ...adm, insecure: true } }).close();
  });
});

it("a throttled call is repeated after the time that the broker names", async () => {
  const time = new ManualTime();
  let count = 0;
  const throttled = new CodedError("THROTTLED", "wait", { details: { retryAfterMs: 5_000 } });
  const answer = () => (++count === 1 ? Promise.reject(throttled) : Promise.resolve({}));
  const cluster = manualCluster(time, { brokers: ["a:1"], answer });
  void cluster.callAny({
    service: "AdminService",
    method: "listTopics",
    request: {},
    effect: "read",
  });
  await time.advanceAsync(4_900);
  expect(count).toBe(1);
  await time.advanceAsync(200);
  expect(count).toBe(2);
});
