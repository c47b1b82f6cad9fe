import { CodedError, encodeJson, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore, settle } from "@stratalog/base/testing";
import * as fc from "fast-check";
import { beforeEach, describe, expect, it, vi } from "vitest";
import {
  type AddCommand,
  type Added,
  type Counter,
  counterMachine,
} from "../testing/counter-machine.ts";
import { FakeRaftCluster, type FakeRaftGroup } from "../testing/fake-raft-cluster.ts";
import { stateMachineContract } from "../testing/state-machine-contract.ts";
import type { StateMachineLimits } from "./options.ts";
import { ReplicatedStateMachine } from "./replicated-state-machine.ts";
import { StateSnapshotStore } from "./snapshot-store.ts";

// Replicas of a counter over a group whose elections and commits the test controls.

type CounterReplica = ReplicatedStateMachine<Counter, AddCommand, Added, number>;

interface Replica {
  readonly machine: CounterReplica;
  readonly group: FakeRaftGroup;
  readonly store: MemoryKeyValueStore;
  readonly dropped: number[];
  readonly fatal: Error[];
}

let time: ManualTime;
let raft: FakeRaftCluster;

beforeEach(() => {
  time = new ManualTime();
  raft = new FakeRaftCluster(time);
});

async function replica(
  self: number,
  options: {
    store?: MemoryKeyValueStore;
    limits?: Partial<StateMachineLimits>;
    definition?: typeof counterMachine;
  } = {},
): Promise<Replica> {
  const store = options.store ?? new MemoryKeyValueStore();
  const dropped: number[] = [];
  const fatal: Error[] = [];
  const machine = await ReplicatedStateMachine.open({
    definition: options.definition ?? counterMachine,
    store,
    keyPrefix: "machine/1",
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    logger: silentLogger,
    dropLogPrefix: (index) => dropped.push(index),
    onFatal: (error) => fatal.push(error),
    ...(options.limits === undefined ? {} : { limits: options.limits }),
  });
  const group = raft.join(self, machine, machine.appliedIndex);
  machine.attach(group);
  raft.deliver(group);
  return { machine, group, store, dropped, fatal };
}

function elect(one: Replica): void {
  raft.elect(one.group);
  raft.commit();
}

/** The current state of an answer. */
function watch(answer: Promise<number>): { outcome: string } {
  const watched = { outcome: "waiting" };
  answer.then(
    (value) => {
      watched.outcome = `answered ${value}`;
    },
    (error: { code: string }) => {
      watched.outcome = error.code;
    },
  );
  return watched;
}

async function turn(): Promise<void> {
  time.advance(0);
  await settle();
}

describe("ReplicatedStateMachine", () => {
  it("answers only after the entry is applied, with the sums that the handlers saw", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    const answers = [3, 4, -2].map((add) => watch(one.machine.submit({ add })));
    await turn();
    expect(answers.map(({ outcome }) => outcome)).toEqual(["waiting", "waiting", "waiting"]);
    expect(one.machine.state.sum).toBe(0);
    raft.commit();
    await settle();
    expect(answers.map(({ outcome }) => outcome)).toEqual([
      "answered 3",
      "answered 7",
      "answered 5",
    ]);
    expect(two.machine.state).toEqual({ sum: 5, changes: 3 });
  });

  it("puts the commands of one turn into one entry", async () => {
    const one = await replica(1);
    elect(one);
    const answers = Array.from({ length: 100 }, () => one.machine.submit({ add: 1 }));
    await turn();
    raft.commit();
    await Promise.all(answers);
    expect(one.machine.appliedIndex).toBe(2);
    expect(one.machine.state.sum).toBe(100);
  });

  it("parks refusals and reads behind the entries whose effects they saw", async () => {
    const one = await replica(1);
    elect(one);
    const add = watch(one.machine.submit({ add: 5 }));
    await turn();
    const read = watch(one.machine.submit({ add: 0 }));
    const refused = watch(one.machine.submit({ add: -6 }));
    await turn();
    expect([add, read, refused].map(({ outcome }) => outcome)).toEqual(Array(3).fill("waiting"));
    raft.commit();
    await settle();
    expect(add.outcome).toBe("answered 5");
    expect(read.outcome).toBe("answered 5");
    expect(refused.outcome).toBe("INVALID_REQUEST");
  });

  it("rejects with NOT_LEADER on a follower, and with OUTCOME_UNKNOWN after a lost leadership", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    await expect(two.machine.submit({ add: 1 })).rejects.toMatchObject({
      code: "NOT_LEADER",
      details: { leaderReplica: 1 },
    });
    const proposed = watch(one.machine.submit({ add: 1 }));
    await turn();
    const queued = watch(one.machine.submit({ add: 1 }));
    elect(two);
    await settle();
    expect(proposed.outcome).toBe("OUTCOME_UNKNOWN");
    expect(queued.outcome).toBe("NOT_LEADER");
  });

  it("gives no answer from the state of a deposed leader, although it would store nothing", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    raft.electBehind(two.group, one.group);
    const answers = [0, -1].map((add) => watch(one.machine.submit({ add })));
    await turn();
    expect(answers.map(({ outcome }) => outcome)).toEqual(["NOT_LEADER", "NOT_LEADER"]);
  });

  it("does not take the commit of an earlier entry for a confirmation", async () => {
    const one = await replica(1);
    elect(one);
    const add = watch(one.machine.submit({ add: 5 }));
    await turn();
    vi.spyOn(one.group, "confirmLeadership").mockReturnValue(new Promise(() => {}));
    const read = watch(one.machine.submit({ add: 0 }));
    await turn();
    raft.commit();
    await settle();
    expect([add.outcome, read.outcome]).toEqual(["answered 5", "waiting"]);
  });

  it("knows since when it leads", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    elect(two);
    time.advance(50);
    elect(one);
    time.advance(7);
    one.machine.onRole(one.machine.role);
    expect(time.monotonicMs() - one.machine.leadingSinceMs).toBe(7);
  });

  it("drops the speculative state with the leadership", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    const lost = watch(one.machine.submit({ add: 100 }));
    await turn();
    elect(two);
    elect(one);
    const answer = one.machine.submit({ add: 1 });
    await turn();
    raft.commit();
    await expect(answer).resolves.toBe(1);
    expect(lost.outcome).toBe("OUTCOME_UNKNOWN");
    expect(two.machine.state).toEqual(one.machine.state);
  });

  it("accepts commands before its first entry is applied and carries them out afterwards", async () => {
    const one = await replica(1);
    raft.elect(one.group);
    const answer = watch(one.machine.submit({ add: 2 }));
    await turn();
    raft.commit();
    time.advance(10);
    raft.commit();
    await settle();
    expect(answer.outcome).toBe("answered 2");
  });

  it("keeps earlier commands when a proposal is refused", async () => {
    const one = await replica(1);
    elect(one);
    one.group.refusal = "overloaded";
    const refused = watch(one.machine.submit({ add: 5 }));
    await turn();
    expect(refused.outcome).toBe("THROTTLED");
    one.group.refusal = undefined;
    const answer = one.machine.submit({ add: 1 });
    await turn();
    raft.commit();
    await expect(answer).resolves.toBe(1);
  });

  it("limits the queue", async () => {
    const one = await replica(1, { limits: { submissionsMax: 2 } });
    elect(one);
    const answers = [1, 1, 1].map((add) => watch(one.machine.submit({ add })));
    await turn();
    raft.commit();
    await settle();
    expect(answers.map(({ outcome }) => outcome)).toEqual([
      "answered 1",
      "answered 2",
      "THROTTLED",
    ]);
  });

  it("reads only after a quorum has confirmed the leader", async () => {
    const one = await replica(1);
    const two = await replica(2);
    elect(one);
    const answer = one.machine.submit({ add: 9 });
    await turn();
    raft.commit();
    await answer;
    const read = one.machine.read();
    await turn();
    await expect(read).resolves.toEqual({ sum: 9, changes: 1 });
    raft.electBehind(two.group, one.group);
    const stale = one.machine.read();
    const outcome = expect(stale).rejects.toMatchObject({ code: "NOT_LEADER" });
    await turn();
    await outcome;
  });

  it("continues from its snapshot and drops the log below the margin", async () => {
    const limits = { snapshotEntries: 10, logMarginEntries: 3 };
    const one = await replica(1, { limits });
    elect(one);
    for (let i = 0; i < 25; i++) {
      const answer = one.machine.submit({ add: 1 });
      await turn();
      raft.commit();
      await answer;
    }
    expect(one.dropped).toEqual([7, 17]);
    const restarted = await replica(3, { store: one.store.crash() });
    expect(restarted.machine.state).toEqual({ sum: 25, changes: 25 });
    expect(restarted.machine.appliedIndex).toBe(26);
    expect(restarted.fatal).toEqual([]);
  });

  describe("with a snapshot that is encoded in steps", () => {
    /** A replica with the sum 4, whose save has paused after its first step. */
    async function saving() {
      const one = await replica(1, {
        limits: { logMarginEntries: 0 },
        definition: {
          ...counterMachine,
          *encodeSnapshotInSteps(state) {
            yield;
            return counterMachine.encodeSnapshot(state);
          },
        },
      });
      elect(one);
      const answer = one.machine.submit({ add: 4 });
      await turn();
      raft.commit();
      await answer;
      const resumes: (() => void)[] = [];
      vi.spyOn(time, "endOfTurn").mockImplementationOnce((task) => void resumes.push(task));
      const saved = one.machine.saveSnapshot();
      await turn();
      expect(resumes).toHaveLength(1);
      const storedState = async () => {
        resumes[0]?.();
        await saved;
        await turn();
        const stored = await new StateSnapshotStore(one.store, "machine/1").load();
        return stored && JSON.parse(new TextDecoder().decode(stored.data));
      };
      return { one, storedState };
    }

    it("applies entries meanwhile, and stores the state from before them", async () => {
      const { one, storedState } = await saving();
      const answer = one.machine.submit({ add: 1 });
      await turn();
      raft.commit();
      await answer;
      expect(await storedState()).toEqual({ sum: 4, changes: 1 });
      expect(one.dropped).toEqual([2]);
    });

    it("does not overwrite a newer snapshot that arrives meanwhile", async () => {
      const { one, storedState } = await saving();
      const newer = { sum: 9, changes: 7 };
      void one.machine.onSnapshot({ index: 9, term: 1, data: encodeJson(newer) });
      expect(await storedState()).toEqual(newer);
    });

    it("stores nothing once it is closed", async () => {
      const { one, storedState } = await saving();
      one.machine.close();
      expect(await storedState()).toBeUndefined();
      expect(one.dropped).toEqual([]);
    });
  });

  it("keeps its log, and the broker stops gracefully, when a full disk has no space for its snapshot", async () => {
    const one = await replica(1, { limits: { snapshotEntries: 2, logMarginEntries: 0 } });
    const refusal = new CodedError("CLOSED", "the broker stops, and its disk is full");
    vi.spyOn(one.store, "write").mockRejectedValue(refusal);
    elect(one);
    const answer = one.machine.submit({ add: 1 });
    await turn();
    raft.commit();
    await answer;
    await one.machine.saveSnapshot();
    expect([one.fatal, one.dropped]).toEqual([[], []]);
  });

  it("replaces its state by a received snapshot, and resolves once it is durable", async () => {
    const one = await replica(1);
    elect(one);
    const answer = one.machine.submit({ add: 4 });
    await turn();
    raft.commit();
    await answer;
    const store = new MemoryKeyValueStore();
    const behind = await ReplicatedStateMachine.open({
      definition: counterMachine,
      store,
      keyPrefix: "machine/1",
      clock: time,
      timers: time,
      random: new SeededRandom(1),
      logger: silentLogger,
      dropLogPrefix: () => {},
      onFatal: () => {},
    });
    const seen: unknown[] = [];
    behind.onChange(({ index, records }) => seen.push([index, records]));
    await behind.onSnapshot({ index: 2, term: 1, data: one.machine.createSnapshot() });
    expect(behind.state).toEqual({ sum: 4, changes: 1 });
    expect(seen).toEqual([[2, undefined]]);
    const older = {
      index: 1,
      term: 1,
      data: counterMachine.encodeSnapshot({ sum: 0, changes: 0 }),
    };
    await behind.onSnapshot(older);
    expect(behind.state).toEqual({ sum: 4, changes: 1 });
    const restarted = await replica(5, { store: store.crash() });
    expect(restarted.machine.appliedIndex).toBe(2);
  });

  it("stops the broker at an entry it cannot read, and refuses a damaged snapshot", async () => {
    const one = await replica(1);
    elect(one);
    one.group.propose({ kind: "command", span: 0, payload: new Uint8Array([255]) });
    raft.commit();
    expect(one.fatal.map(({ message }) => message)).toEqual([
      "counter: entry 2 is damaged: not UTF-8",
    ]);
    expect(one.machine.appliedIndex).toBe(1);
    expect(() => one.machine.createSnapshot()).toThrow("a snapshot would lack an entry");
    const store = new MemoryKeyValueStore(new Map([["machine/1/head", new Uint8Array([1])]]));
    await expect(replica(2, { store })).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  });

  it("reports data of a later release as such, not as damage", async () => {
    const one = await replica(1);
    elect(one);
    one.group.propose({
      kind: "command",
      span: 0,
      payload: encodeJson({ version: 2, records: [] }),
    });
    raft.commit();
    expect(one.fatal).toHaveLength(1);
    expect(one.fatal[0]).toMatchObject({ code: "UNSUPPORTED_VERSION" });
    expect(one.fatal[0]?.message).toMatch(/entry 2 .*not damaged: start that release/);
    const store = new MemoryKeyValueStore(
      new Map([["machine/1/head", encodeJson({ version: 2 })]]),
    );
    await expect(replica(2, { store })).rejects.toMatchObject({ code: "UNSUPPORTED_VERSION" });
  });

  it("does not let the log be replaced by a snapshot that it cannot read", async () => {
    const one = await replica(1);
    const received = { index: 9, term: 2, data: new Uint8Array([255]) };
    await expect(one.machine.onSnapshot(received)).rejects.toMatchObject({
      code: "STORAGE_DAMAGED",
    });
    expect(one.machine.appliedIndex).toBe(0);
    expect(one.fatal.length).toBe(1);
  });

  it("agrees on every replica after any history of commands, elections and commits", async () => {
    const step = fc.oneof(
      fc.record({
        type: fc.constant("submit" as const),
        at: fc.nat(2),
        add: fc.integer({ min: -5, max: 9 }),
      }),
      fc.record({ type: fc.constant("elect" as const), at: fc.nat(2) }),
      fc.record({ type: fc.constant("commit" as const) }),
      fc.record({ type: fc.constant("turn" as const) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
        time = new ManualTime();
        raft = new FakeRaftCluster(time);
        const replicas = [await replica(1), await replica(2), await replica(3)];
        const at = (position: number): Replica => replicas[position] ?? replicas[0]!;
        const promised: number[] = [];
        let acknowledged = 0;
        for (const one of [
          ...steps,
          { type: "elect", at: 0 } as const,
          { type: "commit" } as const,
        ]) {
          if (one.type === "submit") {
            at(one.at)
              .machine.submit({ add: one.add })
              .then(
                () => {
                  acknowledged += one.add === 0 ? 0 : 1;
                },
                (error: { code: string }) => promised.push(error.code.length),
              );
          } else if (one.type === "elect") raft.elect(at(one.at).group);
          else if (one.type === "commit") raft.commit();
          await turn();
        }
        const [first, ...others] = replicas.map(({ machine }) => machine.state);
        for (const other of others) expect(other).toEqual(first);
        expect(first?.changes).toBeGreaterThanOrEqual(acknowledged);
        expect(replicas.flatMap(({ fatal }) => fatal)).toEqual([]);
      }),
      { numRuns: 60 },
    );
  });
});

stateMachineContract({
  definition: counterMachine,
  commands: fc.array(fc.record({ add: fc.integer({ min: -10, max: 20 }) }), { maxLength: 40 }),
  plain: (state) => state,
});

it("a command whose record could not be read again fails alone", async () => {
  const one = await replica(1);
  elect(one);
  const answers = Promise.allSettled([0.5, 2].map((add) => one.machine.submit({ add })));
  await time.advanceAsync(1);
  raft.commit();
  expect(await answers).toMatchObject([{ reason: { code: "INTERNAL" } }, { value: 2 }]);
  expect(one.fatal).toEqual([]);
});
