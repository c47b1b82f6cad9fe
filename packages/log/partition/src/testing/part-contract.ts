import { deepStrictEqual, strictEqual } from "node:assert";
import { present } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import type { Frame } from "@stratalog/raft-host";
import { encodePartitionCommand } from "../core/partition-command.ts";
import type { SnapshotEnd } from "../core/partition-snapshot.ts";
import type { KeyedPart, PartContext, PartDefinition } from "../io/parts/part.ts";
import { MemoryLog } from "./memory-log.ts";
import { openReplica, type ReplicaHarness, testBatch } from "./replica-harness.ts";

type Entry = Pick<Frame, "kind" | "payload" | "span">;

/** A part under test. `P` is its class if it is keyed; every replica has the other parts. */
export interface PartSubject<P extends KeyedPart = KeyedPart> {
  create?(context: PartContext): P;
  /** A log that changes the part often, also by commands that share an offset. */
  readonly history: readonly Entry[];
  /** The committed state, as users of the part see it: not through `save`. */
  observe(replica: Subjected<P>): unknown;
  /** On a leader that has applied the history: proposes one frame, unless it is in flight. */
  propose(replica: Subjected<P>): void;
}

/** A replica with the part under test. */
export interface Subjected<P> extends ReplicaHarness {
  readonly part: P;
  readonly store: MemoryKeyValueStore;
}

const KEY = "partition/5";

/** One batch of one record, for histories. */
export function batchEntry(batch: Parameters<typeof testBatch>[0] = {}): Entry {
  return { kind: "data", payload: testBatch(batch), span: 1 };
}

/** A deletion of the records below an offset, for histories. */
export function logStartEntry(offset: number): Entry {
  const payload = encodePartitionCommand({ type: "log-start", offset });
  return { kind: "command", payload, span: 0 };
}

/**
 * What every part must do, by claim. The measure is a replica that has applied the whole history
 * without interruption. Each check tries every index of the history, and rejects at the first
 * difference.
 */
export const PART_CONTRACT = {
  "is the same after a restart": async (subject) => {
    const { history } = subject;
    for (const index of indexesOf(history)) {
      // After a crash the log may know less to be committed than the snapshot covers.
      for (const [ending, commit] of [
        ["stop", index],
        ["kill", index],
        ["kill", 0],
      ] as const) {
        const before = await replayed(subject, history.slice(0, index));
        if (ending === "stop") await before.replica.close();
        before.log.hardState.commit = commit;
        const after = await open(subject, before);
        await expectWhole(subject, after, history, `${ending} at ${index}, commit ${commit}`);
      }
    }
  },

  "is the same in a copy": async (subject) => {
    const { history } = subject;
    for (const index of indexesOf(history)) {
      for (const sourceIndex of [index, history.length]) {
        const source = await replayed(subject, history.slice(0, sourceIndex));
        const snapshot = present(source.replica.snapshotAt(endAt(history, index)), "snapshot");
        const log = logOf(history.slice(0, index));
        log.hardState.commit = index;
        const store = new MemoryKeyValueStore(new Map([[KEY, snapshot]]));
        const copy = await open(subject, { log, store });
        // It saves a state that may be ahead of its log.
        await copy.replica.close();
        const where = `copy up to ${index} of a source at ${sourceIndex}`;
        await expectWhole(subject, await open(subject, copy), history, where);
      }
    }
  },

  "is the same on a follower that begins at the leader's log start": async (subject) => {
    for (const index of indexesOf(subject.history).slice(1)) {
      const end = endAt(subject.history, index);
      const history = [...subject.history, logStartEntry(end.nextOffset)];
      const leader = await replayed(subject, history);
      leader.log.dropBelow(index + 1);
      const data = leader.replica.describeLogStart(end.nextOffset);
      for (const crash of ["none", "before the log is replaced", "after it"]) {
        let follower = await replayed(subject, history.slice(0, Math.floor(index / 2)));
        await follower.replica.onSnapshot({ ...end, data });
        if (crash !== "before the log is replaced") follower.log.restartAfter(end);
        if (crash !== "none") {
          follower = await open(subject, { log: follower.log, store: follower.store.crash(0) });
        }
        await expectWhole(subject, follower, history, `start after ${index}, crash: ${crash}`);
      }
    }
  },

  "drops what it proposed when leadership ends": async (subject) => {
    const leader = await replayed(subject, subject.history);
    const { raft, log } = leader;
    const committed = subject.observe(leader);
    for (const term of [1, 2]) {
      raft.becomeLeader();
      raft.commit();
      const { lastIndex } = log;
      for (let call = 0; call < 2; call++) {
        subject.propose(leader);
        // A part may read the log before it proposes.
        await leader.time.advanceAsync(0);
      }
      strictEqual(log.lastIndex - lastIndex, 1, `proposals in leadership ${term}`);
      raft.becomeFollower({ leader: 2, truncate: true });
      deepStrictEqual(subject.observe(leader), committed, `state after leadership ${term}`);
    }
  },

  "keeps its state through maintenance on a follower": async (subject) => {
    const { history } = subject;
    for (const index of indexesOf(history)) {
      const follower = await replayed(subject, history.slice(0, index));
      follower.replica.maintain();
      await expectWhole(subject, follower, history, `maintenance at ${index}`);
    }
  },

  "leaves the snapshot of a partition that does not use it as it was": async (subject) => {
    const history = [batchEntry(), batchEntry(), logStartEntry(1)];
    const stored = async (each: PartSubject): Promise<unknown> => {
      const { replica, store } = await replayed(each, history);
      const handedOver = replica.snapshotAt(endAt(history, history.length));
      await replica.close();
      return [handedOver, await keysOf(store), await store.get(KEY)];
    };
    const without = { history, observe: () => undefined, propose: () => {} };
    deepStrictEqual(await stored(subject), await stored(without), "snapshots without use");
  },
} satisfies Record<string, (subject: PartSubject) => Promise<void>>;

/** All keys in a store. */
export async function keysOf(store: MemoryKeyValueStore): Promise<readonly string[]> {
  return await Array.fromAsync(store.entries({ from: "", to: "~" }), ([key]) => key);
}

/** Opens a replica with the part, and delivers what its log knows to be committed. */
export async function open<P extends KeyedPart>(
  subject: Pick<PartSubject<P>, "create">,
  disk: Partial<Pick<Subjected<P>, "log" | "store">> = {},
): Promise<Subjected<P>> {
  const { log = new MemoryLog(), store = new MemoryKeyValueStore() } = disk;
  const create = subject.create?.bind(subject);
  const definitions: Record<string, PartDefinition<P>> = create === undefined
    ? {}
    : { part: { create } };
  const options = { log, snapshots: { store, key: KEY }, limits: { snapshotFrames: 3 } };
  const harness = await openReplica(options, definitions);
  harness.raft.replay(harness.replica.appliedIndex);
  return {
    ...harness,
    store,
    get part() {
      return present(harness.parts["part"], "a keyed part");
    },
  };
}

/** Commits the entries that the log lacks, one by one, so that snapshots are written meanwhile. */
export async function catchUp(harness: ReplicaHarness, history: readonly Entry[]): Promise<void> {
  const { log, raft, time } = harness;
  for (const entry of history.slice(log.lastIndex)) raft.receive(entry);
  while (log.hardState.commit < log.lastIndex) {
    raft.commit(log.hardState.commit + 1);
    await time.advanceAsync(0);
  }
}

async function replayed<P extends KeyedPart>(subject: PartSubject<P>, history: readonly Entry[]) {
  const replica = await open(subject);
  await catchUp(replica, history);
  return replica;
}

/** Applies the rest of the history, and compares the state: then, and after one more restart. */
async function expectWhole<P extends KeyedPart>(
  subject: PartSubject<P>,
  replica: Subjected<P>,
  history: readonly Entry[],
  where: string,
): Promise<void> {
  const expected = subject.observe(await replayed(subject, history));
  const compare = (actual: unknown): void => {
    const found = `${JSON.stringify(actual)} in place of ${JSON.stringify(expected)}`;
    deepStrictEqual(actual, expected, `${where}: ${found}`);
  };
  await catchUp(replica, history);
  compare(subject.observe(replica));
  await replica.replica.close();
  compare(subject.observe(await open(subject, replica)));
}

function logOf(history: readonly Entry[]): MemoryLog {
  const log = new MemoryLog();
  for (const entry of history) log.append({ ...entry, term: 0 });
  return log;
}

function endAt(history: readonly Entry[], index: number): SnapshotEnd {
  return { index, nextOffset: logOf(history.slice(0, index)).nextOffset };
}

function indexesOf(history: readonly Entry[]): readonly number[] {
  return Array.from({ length: history.length + 1 }, (_, index) => index);
}
