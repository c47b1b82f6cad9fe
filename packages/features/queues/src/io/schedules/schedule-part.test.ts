import {
  decodeUtf8,
  encodeUtf8,
  PersistentMap,
  TRANSACTIONAL_PRODUCER_ID_MIN,
} from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import type { StoragePressure } from "@stratalog/partition";
import { openLeader, PART_CONTRACT, type PartSubject } from "@stratalog/partition/testing";
import { decodeBatch } from "@stratalog/record-batch";
import { describe, expect, it, vi } from "vitest";
import { type ScheduleDefinition, scheduleKey } from "../../core/schedules/schedule.ts";
import { encodeScheduleCommand } from "../../core/schedules/schedule-codec.ts";
import { ScheduleMarks } from "../../core/schedules/schedule-marks.ts";
import { scheduledBatch } from "../../core/schedules/scheduled-batch.ts";
import { withUsedTime } from "../../core/schedules/used-times.ts";
import { jobBatch, MAIL, testPart } from "../../testing/queue-harness.ts";
import type { QueuePart } from "../queue-part.ts";
import { LeaderSchedule } from "./leader-schedule.ts";
import { SchedulePart } from "./schedule-part.ts";

const YEAR_SECONDS = 365 * 86_400;
const OPEN = {
  transactionalId: "t",
  epoch: 0,
  number: 1,
  isListed: true,
  openedAtMs: 1,
  phase: "open",
} as const;

const byKey = (all: ScheduleDefinition[]) =>
  PersistentMap.of(all.map((each) => [scheduleKey(each), each]));

/** A leader with a schedule for every second. Times are given in seconds since its creation. */
async function openSchedule() {
  const time = new ManualTime();
  const startMs = time.wallMs();
  const wallMs = vi.spyOn(time, "wallMs").mockReturnValue(startMs);
  const disk = { pressure: "none" as StoragePressure };
  const queues = (): QueuePart => parts.queues;
  const { parts, raft, replica, log } = await openLeader(
    { time, pressure: () => disk.pressure, askCoordinator: async () => OPEN },
    {
      queues: { create: (context) => testPart(context, time) },
      schedules: {
        create: (context) => new SchedulePart(context, { timers: time, queues }),
      },
    },
  );
  const definition: ScheduleDefinition = {
    queue: 1,
    queueName: "mail",
    name: "tick",
    timing: { type: "every", everyMs: 1_000, anchorMs: startMs },
    createdRevision: 1,
    timingRevision: 1,
    sinceMs: startMs,
    usedTimes: [],
    job: { key: null, value: encodeUtf8("v"), headers: [] },
  };
  const committed = async <T>(call?: Promise<T>) => {
    call?.catch(() => {});
    for (let round = 0; round < 4; round++) {
      await time.advanceAsync(0);
      raft.commit();
    }
    return await call;
  };
  const self = {
    raft,
    replica,
    log,
    disk,
    definition,
    startMs,
    committed,
    queues: parts.queues,
    /** Sets the wall clock, and lets the leader propose what is due. */
    async propose(second: number) {
      wallMs.mockReturnValue(startMs + second * 1_000);
      await time.advanceAsync(600);
      parts.schedules.maintain();
      await time.advanceAsync(0);
    },
    /** Visits these times, and finishes the jobs after each. */
    async run(...seconds: number[]) {
      for (const second of seconds) {
        await self.propose(second);
        await committed();
        await committed(parts.queues.purge(1, { states: ["waiting"] }));
      }
    },
    define(revision: number, ...schedules: ScheduleDefinition[]) {
      parts.schedules.update({ revision, schedules: byKey(schedules) });
      return committed();
    },
    /** An election that loses the uncommitted entries. */
    elect() {
      raft.becomeFollower({ leader: 2, truncate: true });
      raft.becomeLeader();
      raft.commit();
    },
    status: async (revision = 0) =>
      (await committed(parts.schedules.describe(1, { revision })))?.[0]?.status,
    fired: () =>
      log.frames
        .filter(({ kind }) => kind === "data")
        .flatMap(({ payload }) => [...decodeBatch(payload)])
        .flatMap(({ headers }) => headers)
        .filter(({ key }) => key === "schedule.at")
        .map(({ value }) => (Number(decodeUtf8(value!)) - startMs) / 1_000),
  };
  parts.queues.update({
    topic: { queues: [MAIL], nextNumber: 2, removesDone: false, holdMaxBytes: -1 },
    retention: { retentionMs: -1, retentionBytes: -1 },
  });
  await self.define(1, definition);
  return self;
}

describe("a schedule", () => {
  it("adds one job for each time, and one for all the times of an outage", async () => {
    const tick = await openSchedule();
    await tick.run(0.5, 1, 1.5, 2, 500.5);
    expect(tick.fired()).toEqual([1, 2, 500]);
    expect(await tick.status()).toMatchObject({
      nextMs: tick.startMs + 501_000,
      lastRun: { scheduledMs: tick.startMs + 500_000, addedMs: tick.startMs + 500_500, offset: 2 },
      runCount: 3,
      missedCount: 497,
    });
  });

  it("is added without a visit to the others, which still fire", async () => {
    const tick = await openSchedule();
    const all = Array.from({ length: 100 }, (_, at) => ({ ...tick.definition, name: `s${at}` }));
    await tick.define(2, ...all);
    using steps = vi.spyOn(LeaderSchedule.prototype, "step");
    await tick.define(3, ...all, tick.definition);
    await tick.status(3);
    expect(new Set(steps.mock.contexts).size).toBe(1);
    await tick.run(1);
    expect(tick.fired()).toHaveLength(101);
  });

  it("keeps a time due while its job waits or runs, and fires the newest once that is dead", async () => {
    const tick = await openSchedule();
    const visit = (second: number) => tick.propose(second).then(() => tick.committed());
    await visit(1);
    await visit(2);
    const taken = await tick.committed(
      tick.queues.take(1, { worker: "w", maxJobs: 1, maxBytes: 1 }),
    );
    await visit(3);
    expect(await tick.status()).toMatchObject({ runCount: 1, nextMs: tick.startMs + 2_000 });
    const holder = { token: taken!.token };
    await tick.committed(tick.queues.settle(1, [{ offset: 0, count: 1, holder, action: "fail" }]));
    await visit(3.5);
    expect(tick.fired()).toEqual([1, 3]);
    expect(await tick.status()).toMatchObject({ runCount: 2, skippedCount: 0, missedCount: 1 });
  });

  it("keeps a waiting time through an election, and reports it as soon as the job ends", async () => {
    const tick = await openSchedule();
    for (const second of [1, 2]) await tick.propose(second).then(() => tick.committed());
    tick.elect();
    await tick.run(2.5);
    expect(await tick.status()).toMatchObject({ runCount: 2, missedCount: 0 });
    expect(tick.fired()).toEqual([1, 2]);
  });

  it("goes on behind a time that a leader of 0.11.0 has skipped", async () => {
    const tick = await openSchedule();
    const skippedMs = tick.startMs + 1_000;
    const mark = {
      key: scheduleKey(tick.definition),
      timingRevision: 1,
      usedTimes: withUsedTime([], skippedMs),
      history: { runCount: 0, missedCount: 0, skippedCount: 1, lastSkippedMs: skippedMs },
    };
    const payload = encodeScheduleCommand({ type: "mark", mark });
    tick.raft.propose({ kind: "command", payload, span: 0 });
    await tick.committed();
    await tick.run(1, 2);
    expect(tick.fired()).toEqual([2]);
    expect(await tick.status()).toMatchObject({ runCount: 1, skippedCount: 1, missedCount: 0 });
  });

  it("shows how long a hung job has held it up, across renewals and elections", async () => {
    const tick = await openSchedule();
    await tick.propose(1);
    await tick.committed();
    expect(tick.queues.status(1, "alerts")?.oldestLockMs).toBe(0);
    const request = { worker: "w", maxJobs: 1, maxBytes: 1, lockMs: 60_000 };
    const taken = await tick.committed(tick.queues.take(1, request));
    await tick.run(5_001);
    await tick.committed(tick.queues.renew(1, [taken!.token]));
    tick.elect();
    await tick.run(5_001);
    expect(tick.queues.status(1, "alerts")?.oldestLockMs).toBe(5_000_000);
  });

  it("counts a job behind an open transaction as unfinished", async () => {
    const tick = await openSchedule();
    const producer = {
      producerId: TRANSACTIONAL_PRODUCER_ID_MIN,
      producerEpoch: 0,
      baseSequence: 0,
    };
    const batch = jobBatch([{}], { ...producer, isTransactional: true });
    await tick.committed(tick.replica.produce({ batch, acks: "all", timeoutMs: 9 }));
    await tick.run(1, 2, 3);
    expect(await tick.status()).toMatchObject({ runCount: 1, nextMs: tick.startMs + 2_000 });
  });

  it("adds nothing more while its job is uncommitted", async () => {
    const tick = await openSchedule();
    for (const second of [1, 1, 2]) await tick.propose(second);
    expect(tick.fired()).toEqual([1]);
  });

  it.each([0, 1, 2])("fires once if an election loses the last %i entries", async (lostCount) => {
    const tick = await openSchedule();
    await tick.propose(1);
    tick.raft.commit(tick.log.lastIndex - lostCount);
    tick.elect();
    await tick.run(1, 1);
    expect(tick.fired()).toEqual([1]);
    expect(await tick.status()).toMatchObject({ runCount: 1, missedCount: 0 });
  });

  it("does not take a producer's batch for the job that Raft refused", async () => {
    const tick = await openSchedule();
    const propose = tick.raft.propose.bind(tick.raft);
    tick.raft.propose = (entry) =>
      entry.kind === "data" ? { ok: false, reason: "overloaded" } : propose(entry);
    await tick.propose(1);
    tick.raft.propose = propose;
    await tick.committed(
      tick.replica.produce({ batch: jobBatch([{}]), acks: "all", timeoutMs: 9 }),
    );
    await tick.run(1);
    expect(tick.fired()).toEqual([1]);
  });

  it("ignores a record with copies of its headers", async () => {
    const tick = await openSchedule();
    const batch = scheduledBatch(tick.definition, tick.startMs + 9_000, tick.startMs);
    await tick.committed(tick.replica.produce({ batch, acks: "all", timeoutMs: 9 }));
    await tick.run(1, 9);
    expect(tick.fired()).toEqual([9, 1, 9]);
  });

  it("says why it cannot fire, writes nothing meanwhile, and catches up", async () => {
    const tick = await openSchedule();
    const { lastIndex } = tick.log;
    tick.disk.pressure = "busy";
    await tick.run(1, 2);
    expect(await tick.status()).toMatchObject({
      nextMs: tick.startMs + 1_000,
      failure: { code: "THROTTLED" },
    });
    expect(tick.log.lastIndex).toBe(lastIndex);
    tick.disk.pressure = "none";
    await tick.run(3);
    expect(await tick.status()).toMatchObject({ runCount: 1, missedCount: 2, failure: undefined });
  });

  it("writes nothing while it waits, or to a full disk", async () => {
    const tick = await openSchedule();
    await tick.propose(1);
    await tick.committed();
    const waitingIndex = tick.log.lastIndex;
    await tick.propose(2);
    expect(tick.log.lastIndex).toBe(waitingIndex);
    tick.disk.pressure = "full";
    await tick.run(2);
    const { lastIndex } = tick.log;
    await tick.propose(3);
    expect(await tick.status()).toMatchObject({ failure: { code: "STORAGE_FULL" } });
    expect(tick.log.lastIndex).toBe(lastIndex);
  });

  it("fires no time again after it was removed and created again", async () => {
    const tick = await openSchedule();
    await tick.run(1, 2);
    await tick.define(2);
    await tick.define(3, { ...tick.definition, createdRevision: 3, timingRevision: 3 });
    await tick.run(2, 3);
    expect(tick.fired()).toEqual([1, 2, 3]);
    expect(await tick.status()).toMatchObject({ runCount: 1 });
  });

  it("fires no time again if it changes before a new leader has applied its log", async () => {
    const tick = await openSchedule();
    await tick.propose(1);
    tick.raft.becomeFollower({ leader: 2, truncate: false });
    tick.raft.becomeLeader();
    await tick.define(2, { ...tick.definition, timingRevision: 2 });
    await tick.run(1, 2);
    expect(tick.fired()).toEqual([1, 2]);
  });

  it("waits for the job of a removed schedule with its name", async () => {
    const tick = await openSchedule();
    await tick.propose(1);
    await tick.committed();
    for (const revision of [3, 5]) {
      await tick.define(revision - 1);
      tick.elect();
      const revisions = { createdRevision: revision, timingRevision: revision };
      await tick.define(revision, { ...tick.definition, ...revisions });
    }
    expect(await tick.status()).toMatchObject({ runCount: 0, lastRun: undefined });
    await tick.propose(2);
    expect(await tick.status()).toMatchObject({ runCount: 0, lastRun: { offset: 0 } });
    await tick.run(2, 3);
    expect(tick.fired()).toEqual([1, 3]);
  });

  it("is not fired by a leader that has not heard of its removal", async () => {
    const tick = await openSchedule();
    await expect(tick.status(2)).rejects.toMatchObject({ code: "LEADER_NOT_AVAILABLE" });
    await tick.define(2);
    await tick.status(2);
    tick.elect();
    await tick.define(1, tick.definition);
    await tick.run(1, 2);
    expect(tick.fired()).toEqual([]);
  });

  it("does not catch up after a recovery", async () => {
    const tick = await openSchedule();
    await tick.define(2);
    await tick.run(500.5);
    await tick.define(9, { ...tick.definition, timingRevision: 9, sinceMs: undefined });
    await tick.run(500.5, 501);
    expect(tick.fired()).toEqual([501]);
  });

  const far = 5 * YEAR_SECONDS;
  it.each([
    ["is set back", [1, 2, 3, 1, 2, 3, 4], [1, 2, 3, 4]],
    ["is a little behind after an outage", [1, 900, 898, 901], [1, 900, 901]],
    ["is years ahead and returns", [1, far, 2, 3, far, far + 1], [1, far, 2, 3, far + 1]],
    ["was years ahead at the creation", [1, -far, 1 - far, 1, 2], [1, 1 - far, 2]],
  ])("goes on, and repeats no time, when the clock %s", async (_case, clock, fired) => {
    const tick = await openSchedule();
    await tick.run(...clock);
    expect(tick.fired()).toEqual(fired);
  });
});

describe("the part of schedules", async () => {
  const tick = await openSchedule();
  await tick.run(1);
  await tick.propose(2);
  tick.raft.commit(tick.log.lastIndex - 1);
  tick.elect();
  await tick.run(2, 300);
  const timers = new ManualTime();
  const subject: PartSubject<SchedulePart> = {
    create: (context) => new SchedulePart(context, { timers, queues: () => tick.queues }),
    history: tick.log.frames.filter(
      ({ kind, payload }) => kind !== "command" || !tick.queues.ownsCommand(payload),
    ),
    observe: ({ part }) =>
      [...(part.save()?.values() ?? [])].map((bytes) => ScheduleMarks.restore(bytes)),
    propose: ({ part }) => {
      part.update({ revision: 2, schedules: byKey([tick.definition]) });
      timers.advance(0);
    },
  };
  it.each(Object.entries(PART_CONTRACT))("%s", (_claim, check) => check(subject));
});
