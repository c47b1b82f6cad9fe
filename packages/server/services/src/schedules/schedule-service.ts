import {
  agreedWallMs,
  type Clock,
  CodedError,
  encodeUtf8,
  present,
  type Random,
} from "@stratalog/base";
import {
  findSchedule,
  type PlacedQueue,
  type ScheduleImage,
  schedulesOf,
  schedulesOfQueue,
} from "@stratalog/metadata";
import {
  mergeUsedTimes,
  type ScheduledJob,
  type ScheduleQuery,
  type ScheduleStatus,
  timetableOf,
} from "@stratalog/queues";
import { partitionOfKey } from "@stratalog/record-batch";
import type { Access } from "../access/access.ts";
import type { Call, DryRunCall } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import { checkCurrent, followChange } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";
import type { QueueFinder } from "../queues/queue-finder.ts";
import type { QueueName } from "../queues/queue-info.ts";
import {
  type PartitionFailure,
  QueuePartitions,
  type QueuePartitionsOptions,
} from "../queues/queue-partitions.ts";
import { imageOfJob, jobOfImage } from "./job-image.ts";
import {
  checkedTiming,
  checkScheduledJob,
  checkScheduleName,
  refuseMisleadingTiming,
  type ScheduleRequest,
} from "./schedule-request.ts";

/** A further attempt is needed only if another schedule of the topic is removed meanwhile. */
const SET_ATTEMPTS_MAX = 5;

/** A schedule, and what its partition knows of it. */
export interface ScheduleInfo extends Omit<ScheduleRequest, "job"> {
  readonly partition: number;
  /** Undefined for a caller that may not read the queue's jobs. */
  readonly job?: ScheduledJob | undefined;
  /** Undefined if the partition's leader did not answer. */
  readonly status?: ScheduleStatus | undefined;
}

export interface ScheduleList {
  /** By name. */
  readonly schedules: readonly ScheduleInfo[];
  readonly failures: readonly PartitionFailure[];
}

export interface ScheduleServiceOptions extends QueuePartitionsOptions {
  readonly access: Access;
  readonly finder: QueueFinder;
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly random: Random;
  /** The clock by which partitions fire. A test cluster moves it, and leaves `clock` alone. */
  readonly partitionClock: Clock;
}

type NewSchedule = Omit<ScheduleImage, "createdRevision" | "timingRevision">;

/**
 * The schedules of queues. Any broker answers: definitions are the controller's, and runs are asked
 * of the partitions' leaders. A user who may add jobs may also change schedules.
 * Rejects with CodedErrors.
 */
export class ScheduleService {
  readonly #options: ScheduleServiceOptions;

  constructor(options: ScheduleServiceOptions) {
    this.#options = options;
  }

  /** Creates or replaces a schedule. An unchanged definition changes nothing. */
  async set(queue: QueueName, wanted: ScheduleRequest, call: DryRunCall): Promise<ScheduleInfo> {
    const { access, controller, partitionClock } = this.#options;
    const placed = this.#find(queue, call);
    access.demand(call.principal, "produce", placed.topic.name);
    const [{ name, job }, { topicId }, rest] = [wanted, placed.topic, this.#remaining(call)];
    const nowMs = agreedWallMs(partitionClock);
    const before = findSchedule(schedulesOf(placed.topic), { queue: placed.queue.number, name });
    const schedule = inPhaseWith(before, checkedSchedule(placed, wanted, nowMs));
    refuseMisleadingTiming(schedule.timing, before?.timing);
    let command = { type: "set-schedule" as const, topicId, schedule, collectedRevision: 0 };
    if (call.isDryRun === true) {
      const topic = present(dryRun(this.#options, command).image.topics.get(topicId), "the topic");
      const stored = findSchedule(schedulesOf(topic), schedule) ?? schedule;
      return { ...previewOf(stored, nowMs), job };
    }
    if (before !== undefined && before.job.key !== schedule.job.key) {
      // A move to another partition removes the schedule first, so it must be able to finish.
      const { collectFrom } = dryRun(this.#options, command).response;
      const { failures } = await this.#ask(placed, collectFrom, { revision: 0, name }, rest);
      checkReached(failures, "the schedule is unchanged, because a partition");
    }
    for (let attempt = 0; attempt < SET_ATTEMPTS_MAX; attempt++) {
      const { revision, partition, collectFrom } = await controller.submit(command, rest());
      const query = { revision, name };
      if (collectFrom.length === 0) {
        // The schedule exists even if its partition has no leader now.
        const { reports } = await this.#ask(placed, [partition], query, rest);
        return { ...infoOf({ ...schedule, partition }), job, status: reports[0]?.status };
      }
      const { reports, failures } = await this.#ask(placed, collectFrom, query, rest);
      checkReached(
        failures,
        "the schedule is not set, because it may have run in a partition that",
      );
      const usedTimes = mergeUsedTimes(
        reports.flatMap((report) => report.usedTimes ?? []),
        nowMs,
      );
      command = { ...command, schedule: { ...schedule, usedTimes }, collectedRevision: revision };
    }
    throw new CodedError("THROTTLED", "other schedules of the topic are being removed; retry");
  }

  async list(queue: QueueName, call: Call): Promise<ScheduleList> {
    const { access, metadata } = this.#options;
    const placed = this.#find(queue, call);
    checkCurrent(metadata);
    const all = schedulesOf(placed.topic);
    const own = schedulesOfQueue(all, placed.queue.number);
    const partitions = [...new Set(own.map(({ partition }) => partition))];
    const query = { revision: all.revision };
    const { reports, failures } = await this.#ask(placed, partitions, query, () => call);
    const statuses = new Map(reports.map(({ name, status }) => [name, status]));
    const mayRead =
      access.allows(call.principal, "handleJobs", placed.queue.name) &&
      access.allows(call.principal, "fetch", placed.topic.name);
    const schedules = own.map((schedule) => ({
      ...infoOf(schedule),
      job: mayRead ? jobOfImage(schedule.job) : undefined,
      status: statuses.get(schedule.name),
    }));
    return { schedules, failures };
  }

  /** Resolves with whether the schedule existed. It adds no job afterwards, and its jobs stay. */
  async remove(queue: QueueName, name: string, call: DryRunCall): Promise<boolean> {
    const { access, controller } = this.#options;
    const placed = this.#find(queue, call);
    access.demand(call.principal, "produce", placed.topic.name);
    checkScheduleName(name);
    const rest = this.#remaining(call);
    const address = { topicId: placed.topic.topicId, queue: placed.queue.number, name };
    const command = { type: "remove-schedule", ...address } as const;
    if (call.isDryRun === true) return dryRun(this.#options, command).response.wasFound;
    const { revision, wasFound, partitions } = await controller.submit(command, rest());
    const { failures } = await this.#ask(placed, partitions, { revision, name }, rest);
    checkReached(failures, "the schedule is removed, but may still fire in a partition that");
    return wasFound;
  }

  /** The queue, for a caller that may describe it or add jobs to it. */
  #find(name: QueueName, { principal }: Call): PlacedQueue {
    const { access, finder } = this.#options;
    // A named topic is checked before any look-up, so that a refusal does not show if it exists.
    const topic = name.topic ?? finder.find(name)?.topic.name;
    const mayAdd = topic !== undefined && access.allows(principal, "produce", topic);
    const found = mayAdd ? finder.find(name) : undefined;
    return found ? finder.meant(name, found) : finder.named(name, "describeQueue", principal);
  }

  /** Waits for this broker's metadata to reach the query's revision, and then asks the leaders. */
  async #ask(
    { topic, queue }: PlacedQueue,
    numbers: readonly number[],
    query: ScheduleQuery,
    rest: () => Call,
  ) {
    const { metadata, timers } = this.#options;
    const current = () => metadata.image.topics.get(topic.topicId);
    await followChange(metadata, { timers, timeoutMs: rest().timeoutMs }, () => {
      const shown = current();
      return shown === undefined || schedulesOf(shown).revision >= query.revision;
    });
    const images = numbers.flatMap((number) => (current() ?? topic).partitions[number] ?? []);
    if (images.length < numbers.length) {
      throw new CodedError("CONTROLLER_NOT_AVAILABLE", "this broker's metadata is behind; retry");
    }
    const partitions = new QueuePartitions(this.#options, topic.name, rest());
    const reports = await partitions.tryAll(images, (leader) =>
      leader.schedules(queue.number, query),
    );
    return { reports: reports.flat(), failures: partitions.failures };
  }

  /** Returns a function that gives the call with the time that it has left. */
  #remaining(call: Call): () => Call {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + call.timeoutMs;
    return () => ({ ...call, timeoutMs: Math.max(0, Math.ceil(deadlineMs - clock.monotonicMs())) });
  }
}

function checkedSchedule(
  { topic, queue }: PlacedQueue,
  wanted: ScheduleRequest,
  nowMs: number,
): NewSchedule {
  const { name, job } = wanted;
  checkScheduleName(name);
  const timing = checkedTiming(wanted, nowMs);
  checkScheduledJob(wanted, topic, nowMs);
  const index = partitionOfKey(job.key ?? encodeUtf8(name), topic.partitions.length);
  const { partition } = present(topic.partitions[index], "the partition of a key");
  return {
    queue: queue.number,
    name,
    partition,
    timing,
    sinceMs: nowMs,
    usedTimes: [],
    job: imageOfJob(job),
  };
}

/** Keeps the times of an unchanged interval, which a move to another partition would restart. */
function inPhaseWith(before: ScheduleImage | undefined, wanted: NewSchedule): NewSchedule {
  if (before?.timing.type !== "every" || wanted.timing.type !== "every") return wanted;
  const isMoved = before.job.key !== wanted.job.key && before.partition !== wanted.partition;
  const isSameInterval = before.timing.everyMs === wanted.timing.everyMs;
  return isMoved && isSameInterval ? { ...wanted, timing: before.timing } : wanted;
}

function infoOf({ name, partition, timing }: NewSchedule): ScheduleInfo {
  if (timing.type === "every") return { name, partition, everyMs: timing.everyMs };
  return { name, partition, cron: timing.cron, timeZone: timing.timeZone };
}

function previewOf(schedule: NewSchedule, nowMs: number): ScheduleInfo {
  const nextMs = timetableOf(schedule.timing).next(nowMs);
  return { ...infoOf(schedule), status: { nextMs, runCount: 0, skippedCount: 0, missedCount: 0 } };
}

function checkReached([failure]: readonly PartitionFailure[], consequence: string): void {
  if (failure === undefined) return;
  const message = `${consequence} did not answer (${failure.error.message}); repeat the call`;
  throw new CodedError("LEADER_NOT_AVAILABLE", message, { cause: failure.error });
}
