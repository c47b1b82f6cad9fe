import type { AccessMode } from "@stratalog/access";
import { beginScram, verifiersOf } from "@stratalog/access/scram-client";
import { type LogFields, present, silentLogger } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { fakeAccessControl } from "../testing/fake-access.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";
import { ANONYMOUS, type Principal } from "./principal.ts";

const PASSWORD = "correct horse";
const verifiers = await verifiersOf(PASSWORD);
const origin = { peer: "127.0.0.7", listener: "client" };
const failed = { code: "AUTHENTICATION_FAILED" };
const HOUR_MS = 3_600_000;

async function setUp(mode: AccessMode = "enforce") {
  const cluster = FakeCluster.formed();
  const secured = await SecuredCluster.of(cluster, mode);
  const time = new ManualTime();
  const lines: LogFields[] = [];
  const logger = { ...silentLogger, info: (fields: LogFields) => void lines.push(fields) };
  const control = fakeAccessControl(cluster, { logger, time: { clock: time, timers: time } });
  const billing = await secured.user("billing", {
    verifiers,
    granted: grantsOf("read topic pay*"),
  });
  const asAdmin = { principal: await secured.user("admin"), timeoutMs: 1_000 };
  const prove = async (user: string, password: string): Promise<[string, string]> => {
    const attempt = beginScram("SCRAM-SHA-256", { user, password });
    const { exchangeId, serverFirst } = control.sessions.begin(
      "SCRAM-SHA-256",
      attempt.clientFirst,
      origin,
    );
    return [exchangeId, present(await attempt.prove(serverFirst), "a proof").clientFinal];
  };
  const logIn = async (user = "billing", password = PASSWORD) =>
    (await control.sessions.finish(...(await prove(user, password)))).token;
  const mint = (lifetimeMs?: number) =>
    control.users.createToken({ name: "billing", label: "", lifetimeMs }, asAdmin);
  const endsOf = (principal: Principal): string[] => {
    const ends: string[] = [];
    control.access.watch(principal, {
      onRevoked: () => ends.push("revoked"),
      onExpired: () => ends.push("expired"),
    });
    return ends;
  };
  return {
    ...control,
    cluster,
    secured,
    time,
    lines,
    billing,
    asAdmin,
    prove,
    logIn,
    mint,
    endsOf,
  };
}

describe("a login", () => {
  it("leads to one user by certificate, SCRAM, plain password and token", async () => {
    const { logIns, access, logIn, mint } = await setUp();
    const { token } = await mint();
    const principals = [
      logIns.byCertificate(["billing"], origin),
      await logIns.byToken(await logIn(), origin),
      await logIns.byPassword("billing", PASSWORD, origin),
      await logIns.byPassword("billing", token, origin),
      await logIns.byToken(token, origin),
    ];
    for (const principal of principals) {
      expect(
        ["payroll", "orders"].map((topic) => access.allows(principal, "fetch", topic)),
      ).toEqual([true, false]);
    }
  });

  it.each([[[]], [["billing", "admin"]], [["billing,O=Example"]], [["ghost"]]])(
    "by a certificate for %j is none, which only enforce minds",
    async (names) => {
      const { logIns, access, secured } = await setUp("report");
      const admit = (): void => access.admit(logIns.byCertificate(names, origin), "findBrokers");
      admit();
      await secured.change({ type: "set-mode", mode: "enforce" });
      expect(admit).toThrow("names no enabled user");
    },
  );

  it("fails alike for a wrong password, an unknown user and a disabled one", async () => {
    const { logIn, secured, lines } = await setUp();
    await secured.user("mail", { verifiers, isEnabled: false });
    const errors = await Promise.all(
      [logIn("billing", "x"), logIn("mistyped-secret"), logIn("mail")].map((each) =>
        each.catch((error: unknown) => error),
      ),
    );
    expect(errors[0]).toMatchObject(failed);
    expect(errors).toEqual([errors[0], errors[0], errors[0]]);
    expect(new Set(lines.map(({ user }) => user))).toEqual(
      new Set(["billing", "(unknown)", "mail"]),
    );
  });

  it("by a plain password takes the newest one", async () => {
    const { logIns, secured } = await setUp();
    await secured.user("billing", { verifiers: (await verifiersOf("newer")).slice(1) });
    await expect(logIns.byPassword("billing", PASSWORD, origin)).rejects.toMatchObject(failed);
    expect(await logIns.byPassword("billing", "newer", origin)).toMatchObject({ user: "billing" });
  });

  it("takes a proof once, and not after a new password", async () => {
    const { sessions, prove, secured } = await setUp();
    const [first, second] = [await prove("billing", PASSWORD), await prove("billing", PASSWORD)];
    await sessions.finish(...first);
    await expect(sessions.finish(...first)).rejects.toMatchObject(failed);
    await secured.user("billing", { verifiers });
    await expect(sessions.finish(...second)).rejects.toMatchObject(failed);
  });

  it("refuses a token with any character changed", async () => {
    const { logIns, logIn, mint } = await setUp();
    for (const token of [await logIn(), (await mint()).token]) {
      for (let at = 0; at < token.length; at++) {
        const changed = token.slice(0, at) + (token[at] === "A" ? "B" : "A") + token.slice(at + 1);
        await expect(logIns.byToken(changed, origin)).rejects.toMatchObject(failed);
      }
    }
  });

  it("is answered a second late after ten failures, also when it is right", async () => {
    const { sessions, prove, time } = await setUp();
    for (let count = 0; count < 10; count++) {
      const { exchangeId } = sessions.begin("SCRAM-SHA-256", "n,,n=billing,r=x", origin);
      await expect(sessions.finish(exchangeId, "wrong")).rejects.toMatchObject(failed);
    }
    const finishing = sessions.finish(...(await prove("billing", PASSWORD)));
    await time.advanceAsync(999);
    expect(await Promise.race([finishing, settle()])).toBeUndefined();
    time.advance(1);
    expect((await finishing).token).toMatch(/^sls_/);
  });

  it("by password outlasts its session token, but not its password", async () => {
    const { logIns, access, logIn, time, secured, endsOf } = await setUp();
    const principal = await logIns.byToken(await logIn(), origin);
    const ends = endsOf(principal);
    time.advance(HOUR_MS);
    expect(() => access.admit(principal, "fetch")).toThrow("expired");
    expect(ends).toEqual([]);
    const later = await logIn();
    await secured.user("billing", { verifiers });
    expect(ends).toEqual(["revoked"]);
    await expect(logIns.byToken(later, origin)).rejects.toMatchObject(failed);
  });

  it("by token ends when that token is revoked or expires", async () => {
    const { logIns, mint, time, secured, endsOf } = await setUp();
    const tokens = [await mint(), await mint(90 * 24 * HOUR_MS), await mint()] as const;
    const ends = await Promise.all(
      tokens.map(async ({ token }) => endsOf(await logIns.byToken(token, origin))),
    );
    await secured.change({ type: "revoke-token", id: tokens[0].id });
    time.advance(90 * 24 * HOUR_MS - 1);
    expect(ends).toEqual([["revoked"], [], []]);
    time.advance(1);
    expect(ends).toEqual([["revoked"], ["expired"], []]);
  });

  it("is not tried for the header of a proxy", async () => {
    const { logIns } = await setUp("open");
    expect(await logIns.byHeader("Basic cHJveHk6eA==", origin)).toBeUndefined();
    expect(await logIns.byHeader("Bearer of-a-proxy", origin)).toBeUndefined();
  });
});

describe("anonymous clients", () => {
  it("are admitted in enforce only with a right, and a quota is none", async () => {
    const { access, secured } = await setUp();
    await secured.user("anonymous", { quota: { fetch: 1 } });
    access.admit(ANONYMOUS, "connect");
    expect(() => access.admit(ANONYMOUS, "findBrokers")).toThrow("requires authentication");
    await secured.user("anonymous", { granted: grantsOf("read topic public") });
    access.admit(ANONYMOUS, "fetch");
    expect(access.allows(ANONYMOUS, "fetch", "public")).toBe(true);
  });
});

describe("a broker that has just started", () => {
  it("manages without the controller in a cluster that never had users", () => {
    const cluster = FakeCluster.formed();
    cluster.isCurrent = false;
    expect(
      fakeAccessControl(cluster).access.refusal(ANONYMOUS, "deleteGroup", "a"),
    ).toBeUndefined();
  });

  it("allows what it knows, and lets clients retry the rest and all that manages", async () => {
    const { access, cluster, billing, asAdmin, logIn } = await setUp();
    cluster.isCurrent = false;
    expect(access.refusal(billing, "fetch", "payroll")).toBeUndefined();
    expect(access.refusal(billing, "fetch", "orders")?.retriable).toBe(true);
    expect(access.refusal(asAdmin.principal, "deleteTopic", "orders")?.retriable).toBe(true);
    await expect(logIn("newcomer")).rejects.toMatchObject({ code: "CONTROLLER_NOT_AVAILABLE" });
  });
});

describe("the audit", () => {
  it("reports what enforce would deny, once a minute with its count", async () => {
    const { access, audit, billing, lines, time } = await setUp("report");
    for (let second = 0; second <= 60; second++) {
      access.demand(billing, "fetch", "payroll");
      access.demand(billing, "produce", "payroll");
      time.advance(1_000);
    }
    const line = { event: "reported", user: "billing", needs: "write on topic payroll" };
    expect(lines).toMatchObject([
      { ...line, count: 1 },
      { ...line, count: 60 },
    ]);
    expect(audit.refusals()).toMatchObject([{ ...line, count: 61 }]);
  });

  it("gives what was missing as fields, with a name only where one counts", async () => {
    const { access, audit, billing } = await setUp("report");
    access.demand(billing, "produce", "payroll");
    access.demand(billing, "manageCluster", "drain");
    expect(audit.refusals().map(({ right, resource, name }) => [right, resource, name])).toEqual([
      ["manage", "cluster", undefined],
      ["write", "topic", "payroll"],
    ]);
  });

  it("stays small under a flood of names", async () => {
    const { access, audit, billing, lines } = await setUp();
    for (let count = 0; count < 3_000; count++) access.refusal(billing, "fetch", `t${count}`);
    expect([lines.length, audit.refusals().length, audit.counts.denied]).toEqual([
      101, 1_000, 3_000,
    ]);
  });

  it("leaves out a token that stands in the place of its id", async () => {
    const { audit, asAdmin, mint, lines } = await setUp();
    const { token } = await mint();
    audit.changed(asAdmin.principal, { type: "revoke-token", id: token }, "unknown");
    expect(JSON.stringify(lines)).not.toContain(token);
  });

  it("says who changed what, without keys and tokens", async () => {
    const { users, access, asAdmin, mint, lines } = await setUp();
    await users.change({ type: "change-user", name: "mail", expected: "new", verifiers }, asAdmin);
    const { id } = await mint();
    access.demand(asAdmin.principal, "deleteTopic", "orders");
    expect(lines).toMatchObject([
      { user: "admin", change: { name: "mail", verifiers: ["SCRAM-SHA-256", "SCRAM-SHA-512"] } },
      { user: "admin", change: { name: "billing", token: id } },
      { user: "admin", operation: "deleteTopic", on: "topic orders" },
    ]);
  });
});

describe("a quota", () => {
  it("holds a user to its rate, and slows neither commits nor other users", async () => {
    const { quotas, secured, billing, asAdmin, time } = await setUp();
    await secured.change({ type: "change-default-quota", quota: { produce: 1, requests: 1_000 } });
    await secured.user("billing", { quota: { produce: 100_000 } });
    let bytes = 0;
    for (const endMs = time.monotonicMs() + 30_000; time.monotonicMs() < endMs; bytes += 10_000) {
      time.advance(quotas.waitMs(billing, "produce"));
      quotas.charge(billing, "produce", 10_000);
    }
    expect(bytes / 100_000).toBeCloseTo(32, 0);
    quotas.charge(billing, "requests", 5_000);
    expect(
      (["describeTopic", "joinGroup", "commitOffsets"] as const).map((each) =>
        quotas.waitMs(billing, each),
      ),
    ).toEqual([3_000, 0, 0]);
    expect(quotas.waitMs(asAdmin.principal, "produce")).toBe(0);
  });

  it("lets calls wait for half of their time, and refuses the others with the time to wait", async () => {
    const { quotas, secured, billing, time } = await setUp();
    await secured.user("billing", { quota: { requests: 1 } });
    const call = { principal: billing, timeoutMs: 4_000, signal: new AbortController().signal };
    const calls = Promise.allSettled(
      Array.from({ length: 6 }, async () => quotas.run(call, "describeTopic", (leftMs) => leftMs)),
    );
    await time.advanceAsync(2_000);
    expect(await calls).toMatchObject([
      ...[4_000, 4_000, 4_000, 3_000, 2_000].map((value) => ({ value })),
      { reason: { code: "THROTTLED", details: { retryAfterMs: 3_000 } } },
    ]);
  });

  it("gives the streams of a user equal shares, and ends their pauses when it is removed", async () => {
    const { quotas, secured, billing, time } = await setUp();
    await secured.user("billing", { quota: { produce: 1_000 } });
    quotas.charge(billing, "produce", 3_000);
    const served: string[] = [];
    const pauses = ["a", "b", "c"].map((name) => {
      const pause = quotas.pauseOf(billing, "produce", () => {
        if (pause.isOn) return;
        served.push(name);
        quotas.charge(billing, "produce", 1_000);
        pause.beginIfDue();
      });
      return pause;
    });
    await time.advanceAsync(10_000);
    expect(served.join("")).toBe("abc".repeat(4));
    await secured.user("billing", { quota: { produce: 0 } });
    await time.advanceAsync(500);
    expect(pauses.map(({ isOn }) => isOn)).toEqual([false, false, false]);
  });

  it("lets few calls of a user wait", async () => {
    const { quotas, secured, billing } = await setUp();
    await secured.user("billing", { quota: { produce: 10 } });
    quotas.charge(billing, "produce", 30);
    const send = () =>
      quotas.run(
        { principal: billing, timeoutMs: 300_000, signal: new AbortController().signal },
        "produce",
        () => {},
      );
    for (let count = 0; count < 64; count++) void send();
    expect(send).toThrow("over its quota");
  });

  it("of connections does not keep out the administrator who could remove it", async () => {
    const { quotas, secured, asAdmin } = await setUp();
    await secured.change({ type: "change-default-quota", quota: { connections: 1 } });
    quotas.connect(asAdmin.principal);
    expect(() => quotas.connect(asAdmin.principal)).not.toThrow();
  });

  it("holds for changes of one's own credentials without being set", async () => {
    const { users, logIns, logIn } = await setUp();
    const call = { principal: await logIns.byToken(await logIn(), origin), timeoutMs: 1_000 };
    const mint = () => users.createToken({ name: "billing", label: "", lifetimeMs: 1 }, call);
    for (let count = 0; count < 5; count++) await mint();
    await expect(mint()).rejects.toMatchObject({ code: "THROTTLED" });
  });

  it("of credential changes ends with its user, and a new one of that name has no debt", async () => {
    const { users, logIns, logIn, secured } = await setUp();
    const mintAll = async (): Promise<void> => {
      const call = { principal: await logIns.byToken(await logIn(), origin), timeoutMs: 1_000 };
      const token = { name: "billing", label: "", lifetimeMs: 1 };
      for (let count = 0; count < 5; count++) await users.createToken(token, call);
    };
    await mintAll();
    await secured.change({ type: "delete-user", name: "billing" });
    await secured.user("billing", { verifiers });
    await expect(mintAll()).resolves.toBeUndefined();
  });

  it("counts connections", async () => {
    const { quotas, secured, billing } = await setUp();
    const release = quotas.connect(billing);
    await secured.user("billing", { quota: { connections: 1 } });
    expect(() => quotas.connect(billing)).toThrow("quota of 1 connections");
    release();
    quotas.connect(billing);
    expect(quotas.usage()).toEqual([{ user: "billing", used: { connections: 1 }, isSlowed: true }]);
  });
});
