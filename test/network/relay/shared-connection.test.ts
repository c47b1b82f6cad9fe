// Several users on one connection, as behind an HTTP/2 proxy. Broker 1 is the entry.
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { LogIns } from "../../../packages/server/services/src/access/log-ins.ts";
import {
  type EnforcedCluster,
  grants,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { createAt } from "../../kit/clusters/hidden-cluster.ts";
import { endOf, RawConnection } from "../../kit/clusters/raw-connection.ts";

let rig: EnforcedCluster;
let userCount = 0;
beforeAll(async () => {
  rig = await startEnforced({ brokers: 3 });
  for (const broker of [1, 2]) await createAt(rig.root, `at-${broker}`, broker);
});
afterAll(() => rig.stop());

const dial = () => new RawConnection(Number(rig.cluster.addresses[0]!.split(":")[1]));

async function newUser(broker: number) {
  const name = `user-${++userCount}`;
  await rig.access.createUser({ name, grants: grants("read topic *", "write topic *") });
  const { token, id } = await rig.access.createToken({ user: name });
  return { name, id, headers: { authorization: `Bearer ${token}`, "stratalog-broker": broker } };
}

async function userOf(connection: RawConnection, { headers }) {
  const { response, error } = await connection.call("AccessService", "DescribeAccess", {}, headers);
  return response?.user ?? error?.code;
}

describe.each([
  [1, 1],
  [1, 2],
  [2, 1],
  [2, 2],
])("with one user at broker %i and another at broker %i", (first, second) => {
  it("each call acts as its own user, and one without a token as nobody", async () => {
    const [shared, one, other] = [dial(), await newUser(first), await newUser(second)];
    const nobody = { name: "AUTHENTICATION_FAILED", headers: { "stratalog-broker": first } };
    const callers = [nobody, one, other, nobody, one, nobody, other];
    for (const round of ["new tokens", "known tokens"]) {
      const names = await Promise.all(callers.map((caller) => userOf(shared, caller)));
      expect(names, round).toEqual(callers.map(({ name }) => name));
    }
  });

  it("a revocation ends the streams and long polls of its user alone", async () => {
    const [shared, leaver, other] = [dial(), await newUser(first), await newUser(second)];
    const [kept, ended] = [other, leaver].map(({ headers }) =>
      shared.open("ProduceService", "ProduceStream", [], headers),
    );
    const [keptEnd, end] = [endOf(kept), endOf(ended)];
    const fetch = { topic: `at-${first}`, maxWaitMs: 30_000 };
    const poll = shared.call("FetchService", "Fetch", fetch, leaver.headers);
    for (const user of [other, leaver]) expect(await userOf(shared, user)).toBe(user.name);
    await rig.access.revokeToken(leaver.id);
    expect((await end).error?.code).toBe("AUTHENTICATION_FAILED");
    // A tunnel that has only this user is closed, which the client sees as UNAVAILABLE.
    expect(first > second ? [14, 16] : [16]).toContain((await poll).status);
    expect(await userOf(shared, leaver)).toBe("AUTHENTICATION_FAILED");
    expect(await userOf(shared, other)).toBe(other.name);
    kept.end();
    expect((await keptEnd).status).toBe(0);
  });

  it("the connection counts once for each, and a full quota refuses only its user", async () => {
    const [shared, own] = [dial(), dial()];
    const [full, other] = [await newUser(first), await newUser(second)];
    for (const { name } of [full, other]) await rig.access.setQuota(name, { connections: 1 });
    expect(await userOf(own, full)).toBe(full.name);
    expect(await userOf(shared, other)).toBe(other.name);
    expect(await userOf(shared, full)).toBe("THROTTLED");
    expect(await userOf(shared, other)).toBe(other.name);
    own.session.close();
    await once(own.session, "close");
    await expect.poll(() => userOf(shared, full)).toBe(full.name);
    for (const user of [full, other]) expect(await userOf(dial(), user)).toBe("THROTTLED");
  });
});

it("a connection remembers its latest 256 tokens", async () => {
  const [shared, { name, headers }] = [dial(), await newUser(1)];
  const checks = vi.spyOn(LogIns.prototype, "byToken");
  onTestFinished(() => checks.mockRestore());
  const isChecked = async (spaces: number) => {
    checks.mockClear();
    const authorization = headers.authorization.replace(" ", " ".repeat(spaces));
    expect(await userOf(shared, { headers: { authorization } })).toBe(name);
    return checks.mock.calls.some(([token]) => authorization.endsWith(token));
  };
  for (let spaces = 1; spaces <= 257; spaces++) await isChecked(spaces);
  expect([await isChecked(2), await isChecked(1)]).toEqual([false, true]);
});
