// Goal: whatever members and coordinators do, a generation has one assignment, every partition ends
// with one reader as the leader said, no member waits for ever, and no committed offset is lost.
//
// Method: model clients that react as Kafka's do, a log whose commits may be late or lost with its
// coordinator, and connections that close or hang. fast-check prints the seed of a failure.
import { assert } from "@stratalog/base";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { CLASSIC_PARTITIONS, ClassicClient } from "./classic-client.ts";
import { CLASSIC_GROUP, ClassicHarness } from "./classic-harness.ts";

const HISTORIES = 600;
/** Simulated time in which every member must have its partitions after the last fault. */
const SETTLE_SECONDS_MAX = 90;

const HAPPENINGS = {
  start: 4,
  poll: 12,
  heartbeat: 5,
  commit: 3,
  "commit-log": 8,
  advance: 4,
  leave: 1,
  close: 1,
  hang: 1,
  "fail-over": 1,
} as const;
type What = keyof typeof HAPPENINGS;

const happening = fc.record({
  what: fc.oneof(
    ...Object.entries(HAPPENINGS).map(([name, weight]) => ({
      weight,
      // The names are the object's own.
      arbitrary: fc.constant(name as What),
    })),
  ),
  member: fc.nat(3),
  durationMs: fc.integer({ min: 1, max: 12_000 }),
});

/** One group, its clients, and what they have seen. */
class ClassicWorld {
  readonly harness: ClassicHarness;
  readonly clients: readonly ClassicClient[];
  readonly #readers = new Map<string, number>();
  readonly #committed = new Map<number, number>();

  constructor(initialDelayMs: number) {
    this.harness = new ClassicHarness({ initialDelayMs });
    this.clients = [0, 1, 2, 3].map((number) => new ClassicClient(this.harness, number));
  }

  perform(what: What, number: number, durationMs: number): void {
    const client = this.clients[number]!;
    if (what === "start") client.start();
    else if (what === "poll") client.poll();
    else if (what === "heartbeat") client.heartbeat();
    else if (what === "commit") this.#commit(client);
    else if (what === "commit-log") this.harness.commit();
    else if (what === "advance") this.harness.advance(durationMs);
    else if (what === "leave") client.leave();
    else if (what === "close") client.crash("closed");
    else if (what === "hang") client.crash("hangs");
    else this.harness.failOver();
    this.#check();
  }

  /** Without faults, every client that runs gets its share. */
  settle(): void {
    for (let second = 0; second < SETTLE_SECONDS_MAX; second++) {
      for (const client of this.clients) {
        this.harness.commit();
        client.poll();
        client.heartbeat();
      }
      this.harness.advance(1_000);
      this.#check();
    }
    const up = this.clients.filter(({ isUp }) => isUp);
    const waiting = up.filter(({ owned }) => owned === undefined);
    assert(waiting.length === 0, `${waiting.length} of ${up.length} members wait for ever`);
    const read = up.flatMap(({ owned }) => owned ?? []).toSorted((a, b) => a - b);
    const all = Array.from({ length: up.length && CLASSIC_PARTITIONS }, (_, index) => index);
    assert(read.join() === all.join(), `partitions ${read.join()} are read`);
    assert(new Set(up.map(({ generation }) => generation)).size <= 1, "there is one generation");
    for (const [partition, offset] of this.#committed) this.#checkOffset(partition, offset);
  }

  #commit(client: ClassicClient): void {
    const [partition] = client.owned ?? [];
    if (partition === undefined || !client.commit()) return;
    const offset = this.harness.nowMs;
    const offsets = [{ topic: "orders", partition, offset, metadata: "" }];
    const commit = { type: "commit-offsets", groupId: CLASSIC_GROUP, isClassic: true } as const;
    expect(this.harness.run({ ...commit, offsets })).toBeUndefined();
    this.#committed.set(partition, offset);
  }

  #checkOffset(partition: number, offset: number): void {
    const offsets = [...(this.harness.state.groups.get(CLASSIC_GROUP)?.offsets ?? [])];
    const stored = offsets.find(([key]) => key.endsWith(`:${partition}`))?.[1].offset;
    assert(stored === offset, `offset ${offset} of partition ${partition} became ${stored}`);
  }

  /** In one generation a partition has one reader. */
  #check(): void {
    for (const [number, { owned, generation }] of this.clients.entries()) {
      for (const partition of owned ?? []) {
        const place = `generation ${generation}, partition ${partition}`;
        const reader = this.#readers.get(place) ?? number;
        assert(reader === number, `${place} belongs to clients ${reader} and ${number}`);
        this.#readers.set(place, number);
      }
    }
  }
}

it("a classic group comes to rest with one reader of every partition", async () => {
  let settled = 0;
  const histories = fc.array(happening, { minLength: 10, maxLength: 120, size: "max" });
  await fc.assert(
    fc.property(histories, fc.constantFrom(0, 3_000), (history, initialDelayMs) => {
      const world = new ClassicWorld(initialDelayMs);
      for (const { what, member, durationMs } of history) world.perform(what, member, durationMs);
      world.settle();
      settled += world.clients.filter(({ isUp }) => isUp).length;
    }),
    { numRuns: HISTORIES },
  );
  expect(settled).toBeGreaterThan(HISTORIES);
});
