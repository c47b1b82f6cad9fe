import { SeededRandom } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { verifiersOf } from "../web/scram-client.ts";
import type { AccessChange, UserChange } from "./access-change.ts";
import {
  ACCESS_MODES,
  accessRecordShape,
  accessRecordsOf,
  OPEN_ACCESS,
  replayAccess,
} from "./access-state.ts";
import { decideAccessChange } from "./decide-change.ts";
import { ADMINISTRATION, type Grant } from "./grant.ts";
import { type Identity, userOf } from "./identity.ts";
import { isAdministrator } from "./user.ts";
import { SCRAM_MECHANISMS } from "./verifier.ts";

const verifiers = await verifiersOf("a password");
const anonymous: Identity = { user: "anonymous", credential: { type: "none" } };
const token = { id: "t1", hash: "h", label: "", createdMs: 5 };
const reading: Grant = { right: "read", resource: "topic", pattern: "pay*" };

function user(name: string, fields: Partial<UserChange> = {}): AccessChange {
  return { type: "change-user", name, expected: "any", ...fields };
}

/** A cluster in mode report with the administrator "admin" and the user "billing". */
class Cluster {
  state = OPEN_ACCESS;

  constructor() {
    this.ask(anonymous, { type: "init", name: "admin", verifiers, mode: "report" });
    this.ask("admin", user("billing", { verifiers }));
  }

  logIn(name: string): Identity {
    return {
      user: name,
      credential: { type: "password", epoch: this.state.users.get(name)?.epoch ?? 0 },
    };
  }

  /** Returns "ok" or the code of the refusal. */
  ask(by: Identity | string, change: AccessChange): string {
    const actor = typeof by === "string" ? this.logIn(by) : by;
    const decision = decideAccessChange(this.state, { change, actor }, new SeededRandom(1));
    if (!decision.ok) return decision.code;
    this.state = decision.records.reduce(replayAccess, this.state);
    return "ok";
  }
}

it("a password that is replaced for one mechanism stops working for the other", () => {
  const cluster = new Cluster();
  const stored = () => cluster.state.users.get("billing")?.verifiers;
  cluster.ask("admin", user("billing", { verifiers: verifiers.slice(1) }));
  expect(stored()).toEqual(verifiers.slice(1));
  // Kafka's tools set the second mechanism in a request of its own.
  cluster.ask("admin", user("billing", { verifiers: verifiers.slice(0, 1) }));
  expect(stored()).toEqual(verifiers.toReversed());
});

describe("the mode", () => {
  it("becomes enforce only by an administrator who has logged in, also from open", () => {
    const cluster = new Cluster();
    expect(cluster.ask(anonymous, { type: "set-mode", mode: "open" })).toBe("ACCESS_DENIED");
    expect(cluster.ask("admin", { type: "set-mode", mode: "open" })).toBe("ok");
    const answers = [anonymous, "billing", "admin"].map((by) =>
      cluster.ask(by, { type: "set-mode", mode: "enforce" }),
    );
    expect(answers).toEqual(["ACCESS_DENIED", "ACCESS_DENIED", "ok"]);
  });

  it("stays open for an administrator without a password, unless its certificate asks", () => {
    const cluster = new Cluster();
    cluster.state = OPEN_ACCESS;
    const init = { type: "init", name: "admin", verifiers: [], mode: "report" } as const;
    expect(cluster.ask(anonymous, init)).toBe("INVALID_REQUEST");
    expect(cluster.ask({ user: "admin", credential: { type: "certificate" } }, init)).toBe("ok");
  });

  it("stays open without an administrator", () => {
    const cluster = new Cluster();
    cluster.state = OPEN_ACCESS;
    expect(cluster.ask(anonymous, { type: "set-mode", mode: "report" })).toBe("INVALID_REQUEST");
  });
});

describe("the last administrator", () => {
  it.each<[string, (name: string) => AccessChange]>([
    ["be deleted", (name) => ({ type: "delete-user", name })],
    ["be disabled", (name) => user(name, { isEnabled: false })],
    ["lose the right", (name) => user(name, { revoked: [ADMINISTRATION] })],
    ["lose all rights", (name) => user(name, { revokesAll: true })],
    ["lose the password", (name) => user(name, { removedMechanisms: SCRAM_MECHANISMS })],
  ])("cannot %s, not by two commands either", (_what, weaken) => {
    const cluster = new Cluster();
    cluster.ask("admin", user("without-credentials", { granted: [ADMINISTRATION] }));
    expect(cluster.ask("admin", weaken("admin"))).toBe("LAST_ADMINISTRATOR");
    cluster.ask("admin", user("billing", { granted: [ADMINISTRATION] }));
    const billing = cluster.logIn("billing");
    expect(cluster.ask("admin", weaken("billing"))).toBe("ok");
    expect(cluster.ask(billing, weaken("admin"))).toBe("ACCESS_DENIED");
  });
});

describe("a user", () => {
  it("changes the own password and tokens, and nothing else", () => {
    const cluster = new Cluster();
    cluster.ask("admin", { type: "add-token", name: "admin", token: { ...token, id: "other" } });
    const own: AccessChange[] = [
      user("billing", { verifiers }),
      { type: "add-token", name: "billing", token },
      { type: "revoke-token", id: "t1" },
    ];
    const foreign: AccessChange[] = [
      user("admin", { verifiers }),
      user("missing", { verifiers }),
      user("billing", { verifiers, granted: [reading] }),
      user("billing", { quota: { produce: 0 } }),
      { type: "add-token", name: "admin", token },
      { type: "revoke-token", id: "other" },
      { type: "init", name: "second", verifiers, mode: "report" },
    ];
    for (const change of own) expect(cluster.ask("billing", change)).toBe("ok");
    for (const change of foreign) expect(cluster.ask("billing", change)).toBe("ACCESS_DENIED");
  });

  it("gets no new credential for a token", () => {
    const cluster = new Cluster();
    cluster.ask("admin", { type: "add-token", name: "billing", token });
    const byToken: Identity = { user: "billing", credential: { type: "token", id: token.id } };
    expect(cluster.ask(byToken, user("billing", { verifiers }))).toBe("ACCESS_DENIED");
    expect(cluster.ask(byToken, { type: "add-token", name: "billing", token })).toBe(
      "ACCESS_DENIED",
    );
  });

  it.each<[string, AccessChange[], boolean]>([
    ["a new right", [user("billing", { granted: [reading] })], true],
    ["a new password", [user("billing", { verifiers })], false],
    [
      "being disabled for a while",
      [false, true].map((isEnabled) => user("billing", { isEnabled })),
      false,
    ],
    [
      "being created again",
      [{ type: "delete-user", name: "billing" }, user("billing", { verifiers })],
      false,
    ],
  ])("after %s", (_what, changes, staysLoggedIn) => {
    const cluster = new Cluster();
    const before = cluster.logIn("billing");
    for (const change of changes) expect(cluster.ask("admin", change)).toBe("ok");
    expect(userOf(cluster.state, before) !== undefined).toBe(staysLoggedIn);
  });

  it.each([
    user("anonymous", { verifiers }),
    user("anonymous", { granted: [ADMINISTRATION] }),
    ...["", " a", "a\n", "a\u202Eb", "\uD800", "*", "(unknown)", "a".repeat(256)].map((name) =>
      user(name),
    ),
    user("default"),
  ])("is not stored against the rules (%#)", (change) => {
    expect(new Cluster().ask("admin", change)).toBe("INVALID_REQUEST");
  });
});

it("any history keeps an administrator, and its snapshot gives the same state", async () => {
  const name = fc.constantFrom("admin", "billing", "mail");
  const grants = fc.subarray([ADMINISTRATION, reading]);
  const fields = fc.record(
    {
      isEnabled: fc.boolean(),
      granted: grants,
      revoked: grants,
      verifiers: fc.subarray(verifiers),
      quota: fc.record({ fetch: fc.nat(2) }),
    },
    { requiredKeys: [] },
  );
  const change = fc.oneof(
    fc.tuple(name, fields).map((both) => user(...both)),
    name.map((one): AccessChange => ({ type: "delete-user", name: one })),
    name.map((one): AccessChange => ({ type: "add-token", name: one, token })),
    fc.constantFrom(...ACCESS_MODES).map((mode): AccessChange => ({ type: "set-mode", mode })),
  );
  const property = fc.property(fc.array(fc.tuple(name, change), { minLength: 20 }), (history) => {
    const cluster = new Cluster();
    for (const [by, each] of history) cluster.ask(by, each);
    const { state } = cluster;
    expect([...state.users.values()].some(isAdministrator)).toBe(true);
    const stored = accessRecordsOf(state).map((record) =>
      accessRecordShape.read(JSON.parse(JSON.stringify(record)), ""),
    );
    const restored = stored.reduce(replayAccess, OPEN_ACCESS);
    expect({ ...restored, users: new Map(restored.users) }).toEqual({
      ...state,
      users: new Map(state.users),
    });
  });
  await fc.assert(property);
});
