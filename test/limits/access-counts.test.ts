// Counts of access control at their edges, without a broker: reaching them by calls takes minutes.
import {
  type AccessChange,
  decideAccessChange,
  type Grant,
  newUser,
  OPEN_ACCESS,
  replayAccess,
  type User,
} from "@stratalog/access";
import { SeededRandom } from "@stratalog/base";
import { ANONYMOUS } from "@stratalog/services";
import { fakeAccessControl, FakeCluster } from "@stratalog/services/testing";
import { expect, it } from "vitest";

function many<T>(count: number, of: (name: string) => T): readonly T[] {
  return Array.from({ length: count }, (_, index) => of(`n${index}`));
}

const grant = (pattern: string): Grant => ({ right: "read", resource: "topic", pattern });
const token = (id: string) => ({ id, hash: "", label: "", createdMs: 0 });
const granting = (count: number): AccessChange => ({
  type: "change-user",
  name: "adm",
  expected: "any",
  granted: many(count, grant),
});

function outcome(users: readonly User[], change: AccessChange): string {
  const state = users.reduce(
    (before, user) => replayAccess(before, { type: "user-set", user }),
    OPEN_ACCESS,
  );
  const decision = decideAccessChange(state, { change }, new SeededRandom(1));
  return decision.ok ? "ok" : decision.code;
}

function expectEdge(bound: number, reach: (count: number) => string): void {
  expect([reach(bound), reach(bound + 1)]).toEqual(["ok", "INVALID_REQUEST"]);
}

it("users of a cluster: 10,000", () => {
  expectEdge(10_000, (count) =>
    outcome(
      many(count - 1, (name) => newUser(name, 1)),
      granting(0),
    ),
  );
});

it("permissions of a user: 1,000", () => {
  expectEdge(1_000, (count) => outcome([], granting(count)));
});

it("tokens of a user: 20", () => {
  const adding = { type: "add-token", name: "adm", token: token("last") } as const;
  expectEdge(20, (count) =>
    outcome([{ ...newUser("adm", 1), tokens: many(count - 1, token) }], adding),
  );
});

it("permissions and tokens of all users: 100,000", () => {
  const grants = many(1_000, grant);
  const users = many(100, (name) => ({ ...newUser(name, 1), grants }));
  expectEdge(100_000, (count) => outcome(users, granting(count - 100_000)));
});

it("unfinished password authentications on one broker: 10,000", async () => {
  const { sessions } = fakeAccessControl(FakeCluster.formed());
  const [oldest = "", next = ""] = many(
    10_001,
    () => sessions.begin("SCRAM-SHA-256", "n,,n=adm,r=nonce", ANONYMOUS).exchangeId,
  );
  await expect(sessions.finish(oldest, "")).rejects.toThrow("start again");
  await expect(sessions.finish(next, "")).rejects.toThrow("password is wrong");
});
