// Whose a transaction is, and what a refusal leaves behind. By plain gRPC, since the SDK would not
// send these requests.
import { randomUUID } from "node:crypto";
import type { Stratalog } from "@stratalog/client";
import { testBatch } from "@stratalog/partition/testing";
import type { TransactionWriter } from "@stratalog/protocol";
import { afterAll, beforeAll, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  readAll,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

const LIMITS = { timeoutMs: 30_000 };
const HOUR_MS = 3_600_000;

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced({ settings: { "groups.topic.num.partitions": 1 } });
  await eventually("both coordinators serve", async () => {
    await codeOf(rig.root.admin().describeGroup("none"));
    return (await codeOf(rig.root.admin().describeTransaction("none"))) === "TRANSACTION_NOT_FOUND";
  });
});
afterAll(() => rig.stop());

/** The plain calls of a client, about partition 0 of `topic` and the group of the same name. */
async function plainCalls(client: Stratalog, topic: string) {
  const broker = await client.connection({ brokerId: 1 });
  const service = "TransactionService";
  return {
    async init(transactionalId: string, timeoutMs = HOUR_MS) {
      return (
        await broker.call(service, "initTransactions", { transactionalId, timeoutMs }, LIMITS)
      ).writer!;
    },
    add(writer: TransactionWriter) {
      const request = { writer, partitions: [{ topic, partitions: [0] }], groupIds: [topic] };
      return broker.call(service, "addToTransaction", request, LIMITS);
    },
    /** Resolves with the code of the batch's error, or "OK". */
    send({ producerId: id, epoch }: TransactionWriter, value: string, sequence = 0) {
      const producer = { id, epoch, sequence, isTransactional: true };
      return new Promise<string>((resolve, reject) => {
        const stream = broker.open("ProduceService", "produceStream", {
          onMessage: ({ results }) => results[0] && resolve(results[0].error?.code ?? "OK"),
          onEnd: reject,
        });
        stream.write({ appends: [{ topic, batch: testBatch({ values: [value], producer }) }] });
        stream.end();
      });
    },
    commitOffset(writer: TransactionWriter, offset: number) {
      const commit = { groupId: topic, offsets: [{ topic, offset }] };
      return broker.call(service, "commitTransactionOffsets", { writer, commit }, LIMITS);
    },
    commit(writer: TransactionWriter) {
      const outcome = "TRANSACTION_OUTCOME_COMMITTED";
      return broker.call(service, "endTransaction", { writer, outcome }, LIMITS);
    },
  };
}

function rightsOn(name: string): readonly string[] {
  return [`write topic ${name}`, `read topic ${name}`, `read group ${name}`];
}

/** A user with a topic, which is served, and a group of its name. */
async function userOf(name: string, ...rights: readonly string[]) {
  const client = await rig.user(name, ...rightsOn(name), ...rights);
  await client.admin().describeEnds(name);
  return { client, ...(await plainCalls(client, name)) };
}

async function valuesOf(topic: string): Promise<string[]> {
  return (await readAll(rig.root.replay({ topic }))).map(({ value }) =>
    Buffer.from(value!).toString(),
  );
}

it.each([
  ["named", "named-1", "write transaction other-*"],
  ["unnamed", `unnamed-${randomUUID()}`, "write transaction *"],
])(
  "a transaction that is %s takes no records or offsets of another user",
  async (name, id, right) => {
    const owner = await userOf(name, ...(name === "named" ? ["write transaction named-*"] : []));
    const other = await plainCalls(await rig.user(`not-${name}`, ...rightsOn(name), right), name);
    const writer = await owner.init(id);
    await owner.add(writer);
    expect(await other.send(writer, "before it is admitted")).toBe("ACCESS_DENIED");
    expect(await owner.send(writer, "own")).toBe("OK");
    expect(await other.send(writer, "after", 1)).toBe("ACCESS_DENIED");
    await owner.commitOffset(writer, 1);
    expect(await codeOf(other.commitOffset(writer, 7))).toBe("ACCESS_DENIED");
    const renamed = { ...writer, transactionalId: "other-1" };
    expect(await codeOf(other.commitOffset(renamed, 7))).toBe("INVALID_TRANSACTION_STATE");
    expect(await codeOf(other.commit(writer))).toBe("ACCESS_DENIED");
    expect(await codeOf(other.init(writer.transactionalId))).toBe("ACCESS_DENIED");
    await owner.commit(writer);
    expect(await valuesOf(name)).toEqual(["own"]);
    expect((await rig.root.admin().describeGroup(name)).offsets).toMatchObject([{ offset: 1n }]);
  },
);

it("an unnamed id is seen by its user and by operators, who may abort it", async () => {
  const [ann, bob] = [await userOf("ann"), await userOf("bob")];
  const id = `unnamed-${randomUUID()}`;
  const writer = await ann.init(id);
  await ann.add(writer);
  // The same text is another id for another user, and fences nothing.
  expect(await bob.init(id)).toMatchObject({ transactionalId: `${id}@bob` });
  const listed = [{ transactionalId: `${id}@ann`, state: "open" }];
  expect(await ann.client.admin().listTransactions()).toMatchObject(listed);
  expect(await bob.client.admin().listTransactions()).toEqual([]);
  expect(await codeOf(bob.client.admin().abortTransaction(`${id}@ann`))).toBe("ACCESS_DENIED");
  expect(await rig.root.admin().abortTransaction(`${id}@ann`)).toBe(true);
  expect(await codeOf(ann.commit(writer))).toBe("TRANSACTION_ABORTED");
});

it("a batch outside its transaction is refused, and holds up no reader", async () => {
  const stray = await userOf("stray", "write transaction stray");
  expect(await codeOf(stray.init("stray", HOUR_MS + 1))).toBe("INVALID_TRANSACTION_TIMEOUT");
  const writer = await stray.init("stray");
  const unknown = { ...writer, producerId: 2 ** 52 };
  expect(await stray.send(unknown, "of no producer")).toBe("INVALID_TRANSACTION_STATE");
  expect(await stray.send(writer, "too early")).toBe("INVALID_TRANSACTION_STATE");
  await stray.add(writer);
  expect(await stray.send(writer, "inside")).toBe("OK");
  await stray.commit(writer);
  expect(await stray.send(writer, "too late", 1)).toBe("INVALID_TRANSACTION_STATE");
  const ends = [{ endOffset: 1n, stableOffset: 1n }];
  expect(await rig.root.admin().describeEnds("stray")).toMatchObject(ends);
});

it("a transaction ends without its right on the topic, and far beyond a quota", async () => {
  const late = await userOf("late", "write transaction late");
  const writer = await late.init("late");
  await late.add(writer);
  await late.send(writer, "sent");
  await rig.access.revoke("late", grants("write topic late"));
  await rig.access.setQuota("late", { requests: 1 });
  await Promise.all(Array.from({ length: 100 }, () => late.commit(writer)));
  expect(await valuesOf("late")).toEqual(["sent"]);
});
