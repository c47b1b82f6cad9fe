// Quotas from the SDK to a broker, on real sockets. Rates and timeouts are in test/simulated.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type EnforcedCluster, startEnforced } from "../../kit/clusters/enforced-cluster.ts";

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced();
});
afterAll(() => rig.stop());

const value = new Uint8Array(100_000);
const upTo = (count: number): bigint[] => Array.from({ length: count }, (_, at) => BigInt(at));

it("a producer that is paused for hours goes on in order when its quota is removed", async () => {
  const producer = (await rig.user("slow", "write topic slow")).producer();
  await rig.access.setQuota("slow", { produce: 10 });
  const sends = upTo(20).map(() => producer.send({ topic: "slow", value }));
  await sends[0];
  expect((await rig.access.describeActivity()).usage).toContainEqual(
    expect.objectContaining({ user: "slow", isSlowed: true }),
  );
  expect(producer.bufferedBytes).toBeGreaterThan(15 * value.length);
  await rig.access.setQuota("slow", { produce: 0 });
  expect((await Promise.all(sends)).map(({ offset }) => offset)).toEqual(upTo(20));
});

it("calls over a quota of requests wait, and all succeed", async () => {
  const log = await rig.user("busy", "describe topic busy");
  await rig.access.setQuota("busy", { requests: 20 });
  const calls = Array.from({ length: 55 }, () => log.admin().describeTopic("busy"));
  expect(await Promise.all(calls)).toHaveLength(55);
});
