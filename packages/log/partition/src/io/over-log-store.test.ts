// A replica with the real Raft host and log store.
import {
  brokerId,
  type ReplicaEpoch,
  replicaNumber,
  SeededRandom,
  silentLogger,
} from "@stratalog/base";
import { frameCodec } from "@stratalog/log-store";
import { StoreFixture } from "@stratalog/log-store/testing";
import { RaftHost } from "@stratalog/raft-host";
import { MemoryPeerNetwork } from "@stratalog/raft-host/testing";
import { patchBaseOffset, patchLeaderEpoch } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { PARTITION_CONFIG_DEFAULTS } from "../partition-config.ts";
import { testBatch } from "../testing/index.ts";
import { Deadlines } from "./deadlines.ts";
import { PartitionReplica } from "./partition-replica.ts";

const SELF = replicaNumber({ brokerId: brokerId(1), replicaEpoch: 0 as ReplicaEpoch });

/** Writes a committed log, one entry per write: d is a batch of one record, n is a no-op. */
async function writeLog(fixture: StoreFixture, kinds: string): Promise<void> {
  const group = await fixture.group(1);
  const log = fixture.store.view(group);
  for (const kind of kinds) {
    const place = { term: 1, index: log.lastIndex + 1, baseOffset: log.nextOffset };
    const payload = kind === "d" ? testBatch({ values: ["v".repeat(400)] }) : new Uint8Array(0);
    if (kind === "d") {
      patchBaseOffset(payload, 0, place.baseOffset);
      patchLeaderEpoch(payload, 0, place.term);
    }
    const span = kind === "d" ? 1 : 0;
    const frame = frameCodec.create({
      ...place,
      kind: span === 1 ? "data" : "noop",
      span,
      payload,
    });
    const hardState = { term: 1, vote: 0, commit: place.index };
    await fixture.write([{ group, frames: [frame], hardState }]);
  }
  await fixture.time.advanceAsync(2_000);
}

it("applies its log again to the end when the records are deleted meanwhile", async () => {
  const limits = { segmentBytes: 1_900, tailCacheBytes: 1 };
  const before = await StoreFixture.open(limits);
  await writeLog(before, "dddnndd");
  const { store, time } = await before.restart(limits);
  const [found] = store.groups();
  const log = store.view(found!.group);
  expect(log.segments().map((segment) => segment.lastIndex)).toEqual([5, 7]);

  const host = new RaftHost({
    brokerId: brokerId(1),
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    storage: store,
    codec: frameCodec,
    peers: new MemoryPeerNetwork(time).link(brokerId(1)),
    logger: silentLogger,
    limits: { committedBytesMax: 1_540 },
  });
  const { replica } = await PartitionReplica.open({
    topic: "orders",
    partition: 0,
    log,
    clock: time,
    deadlines: new Deadlines(time, time),
    logger: silentLogger,
    config: PARTITION_CONFIG_DEFAULTS,
  });
  const appliedIndexes: number[] = [];
  const group = host.addGroup({
    group: found!.group,
    replicas: [SELF],
    self: SELF,
    appliedIndex: replica.appliedIndex,
    listener: {
      onRole: (role) => replica.onRole(role),
      onCommitted: (frames) => {
        replica.onCommitted(frames);
        appliedIndexes.push(replica.appliedIndex);
        replica.forgetBelow(3);
      },
    },
  });
  replica.attach(group);
  host.start();
  await time.advanceAsync(1_000);
  expect(appliedIndexes.slice(0, 2)).toEqual([3, 5]);
  expect(replica.highWatermark).toBe(5);
  await store.checkpoint();
  expect(log.firstIndex).toBe(6);
  await host.stop();
});
