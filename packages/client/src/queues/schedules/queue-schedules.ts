import { CodedError } from "@stratalog/base";
import type { ConsumerSerdes } from "../../core/consumed-record.ts";
import { takeOptions } from "../../core/options/option-check.ts";
import { takeChange } from "../../admin/admin-call.ts";
import type { AdminCallOptions, AdminChangeOptions } from "../../admin/admin-types.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { encodeHeaders } from "../../produce/producer-record.ts";
import { locateQueue } from "../job-origin.ts";
import type { JobSender } from "../job-sender.ts";
import { recordOf } from "../new-job.ts";
import { callQueue, nameFields, readAllPartitions, requiredPart } from "../queue-calls.ts";
import type { QueueName } from "../queue-types.ts";
import {
  SCHEDULE_FIELDS,
  SCHEDULE_OPTIONS,
  SCHEDULES_OPTIONS,
  UNSCHEDULE_OPTIONS,
} from "./schedule-options.ts";
import { scheduleOf, scheduleSummaryOf } from "./schedule-results.ts";
import type { NewSchedule, Schedule, ScheduleSummary } from "./schedule-types.ts";

/** The calls for the schedules of one queue. The broker checks patterns, time zones and limits. */
export class QueueSchedules {
  readonly #cluster: Cluster;
  readonly #queue: QueueName;
  readonly #sender: JobSender<unknown, unknown>;

  constructor(cluster: Cluster, queue: QueueName, sender: JobSender<unknown, unknown>) {
    this.#cluster = cluster;
    this.#queue = queue;
    this.#sender = sender;
  }

  async set(given: NewSchedule, options: AdminChangeOptions): Promise<ScheduleSummary> {
    const cluster = this.#cluster;
    const schedule = takeOptions(SCHEDULE_FIELDS, given);
    const { signal, isDryRun: dryRun } = takeChange(SCHEDULE_OPTIONS, options, schedule);
    const { name, cron, timeZone, everyMs } = schedule;
    const job = await cluster.scope.race(this.#serializedJob(schedule), signal);
    const request = { ...nameFields(this.#queue), name, cron, timeZone, everyMs, job, dryRun };
    const response = await callQueue(cluster, "setSchedule", request, signal);
    return scheduleSummaryOf(requiredPart(response.schedule));
  }

  async list<Key, Value>(
    serdes: ConsumerSerdes<Key, Value>,
    options: AdminCallOptions,
  ): Promise<readonly Schedule<Key, Value>[]> {
    const cluster = this.#cluster;
    const { signal } = takeOptions(SCHEDULES_OPTIONS, options);
    const {
      name: queue,
      topic,
      origin: jobOrigin,
    } = await locateQueue(cluster, this.#queue, signal);
    const { schedules } = await readAllPartitions(cluster, signal, () =>
      callQueue(cluster, "listSchedules", { queue, topic }, signal),
    );
    return schedules.map((each) =>
      scheduleOf(each, { topic, partition: each.partition, serdes, jobOrigin }),
    );
  }

  async delete(name: string, options: AdminChangeOptions): Promise<boolean> {
    const { signal, isDryRun: dryRun } = takeChange(UNSCHEDULE_OPTIONS, options);
    if (typeof name !== "string" || name === "") {
      throw new CodedError("INVALID_REQUEST", "unschedule: pass the name of a schedule");
    }
    const request = { ...nameFields(this.#queue), name, dryRun };
    return (await callQueue(this.#cluster, "deleteSchedule", request, signal)).existed;
  }

  async #serializedJob(schedule: NewSchedule) {
    const { clock } = this.#cluster.environment;
    const { key, value = null, headers = [], priority, attempts, backoffMs } = schedule;
    const job = { key, value, headers, priority, attempts, backoffMs };
    const record = recordOf(job, clock.wallMs());
    const encoded = encodeHeaders(record.headers ?? []);
    const bytes = await this.#sender.serialized(record);
    return {
      key: bytes.key ?? undefined,
      value: bytes.value ?? undefined,
      headers: encoded.map((header) => ({ key: header.key, value: header.value ?? undefined })),
    };
  }
}
