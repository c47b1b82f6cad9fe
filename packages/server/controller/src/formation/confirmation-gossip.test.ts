import { type BrokerId, brokerId, decodeUtf8, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { testHello } from "@stratalog/raft-host/testing";
import { expect, it } from "vitest";
import { ConfirmationGossip, type ConfirmationGossipOptions } from "./confirmation-gossip.ts";
import type { Confirmation } from "./confirmation.ts";
import { StoredMarks } from "./stored-marks.ts";
import { Witness } from "./witness.ts";

/** A broker that has the marks of all others, and is connected to them. */
function gossipOf(self: BrokerId, brokerCount: number) {
  const time = new ManualTime();
  const logger = silentLogger;
  const witness = new Witness({ self, incarnation: "own", logger, onFinding: () => {} });
  const ids = Array.from({ length: brokerCount }, (_, at) => brokerId(at + 1));
  const up = new Map(ids.filter((id) => id !== self).map((id) => [id, testHello(id, `run ${id}`)]));
  for (const [id, { directoryId, incarnation }] of up) {
    witness.hear(id, { brokerId: id, directoryId, incarnation, syncedBatch: 1, earlierRuns: [] });
  }
  /** The brokers whose marks each message has. */
  const told: number[][] = [];
  const tell = (_peer: BrokerId, _topic: string, body: Uint8Array): void => {
    const { marks } = JSON.parse(decodeUtf8(body)) as { marks: Confirmation[] };
    told.push(marks.map((mark) => mark.brokerId));
  };
  const hub = { gossip: { on: () => {}, tell }, listen: () => () => {}, peersUp: () => up };
  const storedMarks = new StoredMarks([], () => undefined);
  const options = { self, hub, witness, storedMarks, timers: time, isAdmitted: () => false };
  const gossip = new ConfirmationGossip(options as unknown as ConfirmationGossipOptions);
  return { gossip, time, up, told };
}

it("up to five brokers tell each other all marks without a pause", () => {
  const { gossip, told } = gossipOf(brokerId(1), 5);
  gossip.spread();
  gossip.spread();
  expect(told).toEqual(Array.from({ length: 8 }, () => [2, 3, 4, 5]));
});

it("more brokers pass on the marks of all runs that are not connected, and of the next four", () => {
  const { gossip, up, told } = gossipOf(brokerId(8), 10);
  up.delete(brokerId(5));
  up.set(brokerId(6), testHello(brokerId(6), "a later run"));
  gossip.spread();
  expect(told[0]).toEqual([5, 6, 9, 10, 1, 2]);
});

it("more brokers tell the findings of a pause together at its end", async () => {
  const { gossip, time, up, told } = gossipOf(brokerId(1), 10);
  for (let finding = 0; finding < 9; finding++) gossip.spread();
  expect(told).toHaveLength(up.size);
  await time.advanceAsync(1_000);
  expect(told).toHaveLength(2 * up.size);
});
