import { type PartitionNumber, SeededRandom, type TopicId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { controllerCommandShape, handleControllerCommand } from "../controller-command.ts";
import { emptyImage } from "../image.ts";
import { QUEUE_DEFAULTS } from "../queue-image.ts";
import { type MetadataRecord, metadataRecordShape } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { SCHEDULE_LIMITS, type ScheduleImage } from "../schedules/schedule-image.ts";
import { restartedSchedules } from "../schedules/schedule-records.ts";
import { schedulesOf } from "../schedules/topic-schedules.ts";
import { recordsOf } from "../snapshot.ts";

const topicId = "00000000-0000-4000-8000-000000000001" as TopicId;
const every = (everyMs: number, anchorMs: number) =>
  ({ timing: { type: "every", everyMs, anchorMs }, sinceMs: anchorMs }) as const;
const TICK: ScheduleImage = {
  queue: 1,
  name: "tick",
  partition: 0 as PartitionNumber,
  ...every(1_000, 5),
  usedTimes: [],
  job: { key: "YQ==", headers: [] },
  createdRevision: 1,
  timingRevision: 1,
};

/** A topic with two queues. Commands and records pass through their stored forms. */
function controller() {
  const self = {
    image: emptyImage(),
    apply(records: Iterable<MetadataRecord>): void {
      for (const record of records) {
        self.image = replayMetadata(
          self.image,
          metadataRecordShape.read(JSON.parse(JSON.stringify(record)), ""),
        );
      }
    },
    run(command: object) {
      const read = controllerCommandShape.read({ topicId, ...command }, "");
      const result = handleControllerCommand(self.image, read, { random: new SeededRandom(1) });
      if (result.ok) self.apply(result.records);
      return result.ok ? result.response : result.message;
    },
    set: (change: object = {}, collectedRevision = 0) =>
      self.run({ type: "set-schedule", schedule: { ...TICK, ...change }, collectedRevision }),
    topic: () => self.image.topics.get(topicId)!,
    all: () => [...schedulesOf(self.topic()).byKey.values()],
  };
  const queue = {
    ...QUEUE_DEFAULTS.created,
    queueId: topicId,
    origin: "created",
    from: "earliest",
    firstPartitionCount: 1,
    isOrderedByKey: false,
  } as const;
  const queues = [1, 2].map((number) => ({ ...queue, number, name: `q${number}` }));
  self.apply([
    {
      type: "topic-created",
      topicId,
      name: "jobs",
      kind: "clients",
      replicationFactor: 1,
      config: {},
      partitions: [],
    },
    { type: "queues-changed", topicId, queues, nextNumber: 3 },
  ]);
  return self;
}

describe("a schedule in the metadata", () => {
  it("keeps its phase until its timing changes, and its partition when the topic has grown", () => {
    const cluster = controller();
    cluster.set();
    const { image } = cluster;
    cluster.set({ ...every(1_000, 77), partition: 3 });
    expect(cluster.image).toBe(image);
    const job = { ...TICK.job, value: "" };
    cluster.set({ ...every(1_000, 77), partition: 3, job });
    expect(cluster.all()).toEqual([{ ...TICK, job }]);
    cluster.set({ ...every(2_000, 77), partition: 3 });
    expect(cluster.all()).toEqual([{ ...TICK, ...every(2_000, 77), timingRevision: 3 }]);
  });

  it("is created in another partition only with the used times of the vacated one", () => {
    const cluster = controller();
    cluster.set();
    cluster.run({ type: "remove-schedule", queue: 1, name: "tick" });
    expect(cluster.set({ partition: 1 }, 1)).toMatchObject({ revision: 2, collectFrom: [0] });
    expect(cluster.all()).toEqual([]);
    expect(cluster.set({ partition: 1 }, 2)).toEqual({
      revision: 3,
      partition: 1,
      collectFrom: [],
    });
  });

  it("is deleted with its queue, and survives a snapshot", () => {
    const cluster = controller();
    for (const change of [{}, { name: "gone" }, { queue: 2 }]) cluster.set(change);
    cluster.run({ type: "remove-schedule", queue: 1, name: "gone" });
    cluster.run({ type: "delete-queue", number: 2 });
    expect(cluster.all()).toEqual([TICK]);
    const records = recordsOf(cluster.image);
    cluster.image = emptyImage();
    cluster.apply(records);
    expect(cluster.all()).toEqual([TICK]);
    expect(cluster.topic().schedules).toMatchObject({
      revision: 5,
      vacated: [0],
      vacatedRevision: 4,
    });
  });

  it("restarts with its phase and a later revision after a recovery", () => {
    const cluster = controller();
    cluster.set();
    cluster.apply(restartedSchedules(cluster.topic(), 100));
    expect(cluster.all()).toEqual([{ ...TICK, sinceMs: undefined, timingRevision: 101 }]);
    expect(cluster.topic().schedules?.revision).toBe(101);
  });

  const { perQueue, perCluster, jobBytes, clusterJobBytes } = SCHEDULE_LIMITS;
  const large = { value: btoa("x".repeat(jobBytes)), headers: [] };
  it.each([
    ["a queue can have 1000", perQueue, 1, TICK.job],
    ["a cluster can have 10000", perCluster, 2, TICK.job],
    ["MiB together", clusterJobBytes / jobBytes, 2, large],
  ])("can be replaced but not added at a limit: %s", (reason, count, queue, job) => {
    const cluster = controller();
    for (let number = 1; number < count; number++) {
      const schedule = { ...TICK, queue, job, name: `s${number}` };
      cluster.image = replayMetadata(cluster.image, { type: "schedule-set", topicId, schedule });
    }
    expect(cluster.set({ job })).toMatchObject({ revision: count });
    expect(cluster.set({ job, ...every(2_000, 0) })).toMatchObject({ revision: count + 1 });
    expect(cluster.set({ name: "more" })).toContain(reason);
    cluster.run({ type: "remove-schedule", queue: 1, name: "tick" });
    expect(cluster.set({ name: "more", job })).toMatchObject({ revision: count + 3 });
  });

  it("is added without a look at the others", () => {
    const cluster = controller();
    let readCount = 0;
    const get = (target: object, name: string) => {
      readCount++;
      return Reflect.get(target, name);
    };
    for (let number = 0; number < 500; number++) {
      const schedule = new Proxy<ScheduleImage>({ ...TICK, name: `s${number}` }, { get });
      cluster.image = replayMetadata(cluster.image, { type: "schedule-set", topicId, schedule });
    }
    readCount = 0;
    expect(cluster.set()).toMatchObject({ revision: 501 });
    expect(readCount).toBe(0);
  });

  it("no longer counts once its queue is deleted", () => {
    const cluster = controller();
    cluster.set({ job: large });
    cluster.set({ queue: 2 });
    const queues = cluster.topic().queues!.slice(1);
    cluster.apply([{ type: "queues-changed", topicId, queues, nextNumber: 3 }]);
    const countByQueue = new Map([[2, 1]]);
    expect(schedulesOf(cluster.topic()).totals).toEqual({ jobBytes: 1, countByQueue });
  });
});
