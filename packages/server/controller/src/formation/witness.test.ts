import { brokerId, SeededRandom, silentLogger } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import type { DirectoryRun, PeerHello } from "@stratalog/raft-host";
import { testHello } from "@stratalog/raft-host/testing";
import { describe, expect, it } from "vitest";
import type { Confirmation } from "./confirmation.ts";
import { EarlierRuns } from "./earlier-runs.ts";
import { createIncarnation } from "./incarnation.ts";
import { Witness } from "./witness.ts";

const [SELF, PEER, THIRD] = [brokerId(1), brokerId(2), brokerId(3)];
const random = new SeededRandom(1);
const start = (number: number): string => createIncarnation(number, random);
const [OWN, FIRST, SECOND] = [start(1), start(1), start(2)];
const { directoryId } = testHello(PEER);

function confirmed(
  incarnation: string,
  syncedBatch: number,
  ...earlierRuns: readonly DirectoryRun[]
): Confirmation {
  return { brokerId: PEER, directoryId, incarnation, syncedBatch, earlierRuns };
}

function hello(incarnation: string, ...earlierRuns: readonly DirectoryRun[]): PeerHello {
  return { ...testHello(PEER, incarnation), earlierRuns };
}

const firstUpTo = (lastBatch: number): DirectoryRun => ({ incarnation: FIRST, lastBatch });

/** A broker to which the peer has confirmed batch 50 in its first run. */
function witnessOfFifty(): Witness {
  const witness = new Witness({
    self: SELF,
    incarnation: OWN,
    logger: silentLogger,
    onFinding: () => {},
  });
  witness.hear(PEER, confirmed(FIRST, 50));
  return witness;
}

describe("a witness", () => {
  const laterRuns = [2, 3, 4, 5].map((number) => ({ incarnation: start(number), lastBatch: 9 }));

  it.each([
    ["the run that confirmed", hello(FIRST)],
    ["a start with exactly what was confirmed", hello(SECOND, firstUpTo(50))],
    ["a start long after the confirmed run", hello(start(6), ...laterRuns)],
    ["another data directory", { ...hello(SECOND), directoryId: "new" }],
  ])("accepts %s", (_, peer) => {
    expect(witnessOfFifty().check(peer)).toBeUndefined();
  });

  it.each([
    ["within the run", hello(SECOND, firstUpTo(49))],
    [
      "within the run that has grown since",
      hello(start(3), firstUpTo(49), { incarnation: SECOND, lastBatch: 99 }),
    ],
    ["before the run", hello(start(1))],
  ])("refuses a copy from %s, and names it in its hello", (_, peer) => {
    const witness = witnessOfFifty();
    expect(witness.check(peer)).toContain("broker 2 is an older copy");
    expect(witness.rolledBack).toEqual([peer.incarnation]);
  });

  it("keeps its mark against what an older copy has confirmed to a third broker", () => {
    const witness = witnessOfFifty();
    witness.hear(THIRD, confirmed(SECOND, 99, firstUpTo(49)));
    expect(witness.marks).toEqual([confirmed(FIRST, 50)]);
  });

  it("gives up an older copy's mark for the one that exposes it", () => {
    const witness = witnessOfFifty();
    witness.hear(PEER, confirmed(SECOND, 99, firstUpTo(50)));
    witness.hear(THIRD, confirmed(FIRST, 60));
    expect(witness.check(hello(SECOND, firstUpTo(50)))).toBeDefined();
    expect(witness.check(hello(start(2), firstUpTo(60)))).toBeUndefined();
  });

  it("that is named itself refuses all peers, until the one that named it has started again", () => {
    const witness = witnessOfFifty();
    const naming = testHello(THIRD, FIRST);
    expect(witness.check({ ...naming, rolledBack: [OWN] })).toContain("broker 1 is an older copy");
    // An earlier hello of the same process may arrive later.
    for (const peer of [naming, hello(FIRST)]) expect(witness.check(peer)).toBeDefined();
    for (const peer of [testHello(THIRD, SECOND), hello(FIRST)])
      expect(witness.check(peer)).toBeUndefined();
  });
});

it("the end of a run is what the next start found, however many refused starts follow", async () => {
  const store = new MemoryKeyValueStore();
  await (await EarlierRuns.open(store, 1)).begin(FIRST);
  for (const lastBatch of [40, 42, 44, 46, 48, 50]) {
    expect((await EarlierRuns.open(store, lastBatch)).list).toEqual([firstUpTo(40)]);
  }
});
