import { TRANSACTIONAL_PRODUCER_ID_MIN as producerId } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { encodeTransactionEnd } from "../core/transaction-end.ts";
import { openReplica, testBatch } from "../testing/index.ts";

const OFFER = { term: 1, requiredIndex: 2, startOffset: 0, endOffset: 2, durationMs: 3_000 };
const NOT_LEADER = { code: "NOT_LEADER" };

/** A follower with a lease, two committed records and one that is not committed. */
async function follower() {
  const harness = await openReplica({
    racks: { isOwnRack: (rack) => rack === "a", route: () => 2 },
  });
  const { raft, replica, log } = harness;
  const receive = (producer?) => {
    const payload = testBatch({ producer });
    new DataView(payload.buffer, payload.byteOffset).setBigInt64(0, BigInt(log.nextOffset));
    raft.receive({ kind: "data", payload, span: 1 });
  };
  raft.becomeFollower({ leader: 2, truncate: false });
  for (let count = 0; count < 3; count++) receive();
  raft.commit(2);
  replica.takeLease(OFFER);
  const woken = vi.fn();
  replica.onAvailable(woken);
  const read = async (offset, more = {}) =>
    await replica.read({ offset, maxBytes: 10_000, rack: "a", ...more });
  return { ...harness, read, receive, woken };
}

describe("a follower with a lease", () => {
  it("serves what is committed and stable, without aborted records", async () => {
    const { read, receive, raft } = await follower();
    expect(await read(0, { isUncommitted: true })).toMatchObject({ nextOffset: 2 });
    receive({ id: producerId, epoch: 0, sequence: 0, isTransactional: true });
    raft.commit();
    expect(await read(0)).toMatchObject({ nextOffset: 3, hasMore: false });
    const payload = encodeTransactionEnd({ producerId, firstOffset: 3, outcome: "aborted" });
    raft.receive({ kind: "command", payload, span: 0 });
    raft.commit();
    expect(await read(3)).toMatchObject({ nextOffset: 4, batches: [], abortedCount: 1 });
  });

  it.for([{ rack: undefined }, { rack: "b" }, { leaderEpoch: 2 }])("refuses %o", async (more) => {
    const { read } = await follower();
    await expect(read(0, more)).rejects.toMatchObject(NOT_LEADER);
  });

  it("leaves offsets below either replica's start to the leader", async () => {
    const { read, replica } = await follower();
    replica.forgetBelow(1);
    await expect(read(0)).rejects.toMatchObject(NOT_LEADER);
    expect(replica.takeLease(OFFER)).toMatchObject({ startOffset: 1 });
    replica.takeLease({ ...OFFER, startOffset: 2 });
    await expect(read(1)).rejects.toMatchObject(NOT_LEADER);
  });

  it("lets a reader wait ahead of its log, unless it is ahead of the leader's too", async () => {
    const { read, replica, woken } = await follower();
    for (const offset of [5, 6]) expect(await read(offset)).toMatchObject({ nextOffset: offset });
    for (const endOffset of [2, 5]) replica.takeLease({ ...OFFER, endOffset });
    expect(woken).toHaveBeenCalledOnce();
    expect(await read(5)).toMatchObject({ nextOffset: 5 });
    await expect(read(6)).rejects.toMatchObject(NOT_LEADER);
  });

  it.for(
    Object.entries({
      "the lease expires": ({ time }) => time.advance(3_000),
      "it is behind": ({ replica }) => replica.takeLease({ ...OFFER, requiredIndex: 3 }),
      "it closes": ({ replica }) => replica.close(),
      "another leader is elected": ({ raft, replica }) => {
        raft.becomeFollower({ leader: 3, truncate: true });
        replica.takeLease(OFFER);
      },
      "a snapshot has yet to replace its log": async ({ replica }) => {
        await replica.onSnapshot({ index: 3, nextOffset: 3, data: new Uint8Array() });
        replica.takeLease(OFFER);
      },
    }),
  )("sends its readers away when %s", async ([, happen]) => {
    const harness = await follower();
    await happen(harness);
    expect(harness.woken).toHaveBeenCalled();
    await expect(harness.read(2)).rejects.toMatchObject(NOT_LEADER);
  });

  it("sends a reader away when its disk does not answer", async () => {
    const { read, log, time } = await follower();
    log.readBatches = () => new Promise(() => {});
    const outcome = read(0).catch((error) => error);
    time.advance(10_000);
    expect(await outcome).toMatchObject(NOT_LEADER);
  });
});
