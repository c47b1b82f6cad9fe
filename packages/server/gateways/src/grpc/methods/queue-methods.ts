import {
  ALTERABLE_QUEUE_SETTINGS,
  FIXED_QUEUE_SETTINGS,
  pickQueueSettings,
  QUEUE_SETTINGS,
} from "@stratalog/base";
import {
  type AlterQueueRequest,
  type Contract,
  type CreateQueueRequest,
  type DeleteQueueRequest,
  type GetJobRequest,
  type Input,
  invalidRequest,
  type JobFilter,
  type JobPlace,
  numberFromWire,
  offsetFromWire,
  type PurgeJobsRequest,
  type QueueChanges as WireChanges,
  type QueueDescription,
  type QueueFailure,
  recordToWire,
  type ReviveJobsRequest,
  toWireError,
} from "@stratalog/protocol";
import { JOB_STATES } from "@stratalog/queues";
import {
  type Call,
  type JobAddress,
  type JobChoice,
  type JobQuery,
  type JobTarget,
  type PartitionFailure,
  type QueueChanges,
  type QueueCreation,
  type QueueInfo,
  type QueueName,
  queueIdOf,
} from "@stratalog/services";
import { historyToWire } from "./history-to-wire.ts";
import { MAX_WAIT_MS } from "./job-messages.ts";
import { localized, type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";
import { resultMethods } from "./result-methods.ts";
import { scheduleMethods } from "./schedule-methods.ts";
import { workMethods } from "./work-methods.ts";

const PEEK_JOBS = { name: "max_jobs", absent: 100, min: 1, max: 1_000 };

/** The methods of stratalog.v1.QueueService. */
export function queueMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["QueueService"]> {
  const { queues } = environment.services;
  const failuresOf = (failures: readonly PartitionFailure[]): Input<QueueFailure>[] =>
    failures.map(({ partition, error }) => {
      return { partition, error: toWireError(localized(environment, error)) };
    });
  return {
    ...workMethods(environment),
    ...queueChanges(environment),
    ...resultMethods(environment),
    ...scheduleMethods(environment),
    ...jobMethods(environment),
    listQueues: unary(({ topic }, call) => ({
      queues: queues.list({ topic: topic || undefined }, call).map(queueToWire),
    })),
    describeQueue: unary(async (request, call) => {
      const { featureLevel } = queues;
      if (request.settingsOnly) {
        return { queue: describedQueue(queues.info(nameOf(request), call)), featureLevel };
      }
      const details = await queues.describe(nameOf(request), call);
      return {
        queue: describedQueue(details),
        featureLevel,
        counts: { ...details.counts, oldestMs: details.oldestMs },
        partitions: details.partitions.map(({ counts, oldestMs, ...state }) => {
          return { ...state, counts: { ...counts, oldestMs } };
        }),
        throttle: details.throttle,
        busiestKeys: details.busiestKeys.map(({ isAtLimit: atLimit, ...key }) => ({
          ...key,
          atLimit,
        })),
        failures: failuresOf(details.failures),
      };
    }),
    getQueueActivity: unary((request, call) => queues.activity(nameOf(request), request, call)),
    peekJobs: unary(async (request, call) => {
      const listing = {
        ...queryOf(request.filter),
        maxJobs: numberFromWire(request.maxJobs, PEEK_JOBS),
        hasRecords: !request.withoutRecords,
        start: request.start === null ? undefined : addressOf(request.start),
      };
      const { jobs, next, failures } = await queues.peek(nameOf(request), listing, call);
      const listed = jobs.map(({ record, ...job }) => ({
        ...job,
        record: record && recordToWire(record),
      }));
      return { jobs: listed, next, failures: failuresOf(failures) };
    }),
    reviveJobs: unary(async (request, call) => {
      const { count, failures } = await queues.revive(nameOf(request), revivalOf(request), call);
      return { count, failures: failuresOf(failures) };
    }),
    purgeJobs: unary(async (request, call) => {
      const { count, failures } = await queues.purge(nameOf(request), choiceOf(request), call);
      return { count, failures: failuresOf(failures) };
    }),
  };
}

/** The methods that name jobs by their addresses, or the jobs of one key. */
function jobMethods({
  services: { queues },
}: MethodEnvironment): Pick<
  ServiceMethods<Contract["QueueService"]>,
  "getJob" | "waitJobs" | "cancelJob" | "cancelJobs"
> {
  return {
    getJob: unary(async (request, call) => {
      const options = { hasRecord: !request.withoutRecord };
      const job = await queues.get(nameOf(request), targetOf(request), options, call);
      if (job === undefined) return {};
      const { topic } = job;
      if (job.state === "finished") return { job, topic, outcome: job.outcome };
      const outcome = job.state === "dead" && job.isDeadAheadOfScan !== true ? "dead" : undefined;
      return { job: { ...job, record: job.record && recordToWire(job.record) }, topic, outcome };
    }),
    waitJobs: unary((request, call) => {
      const query = {
        partition: request.partition,
        ranges: request.ranges.map(({ offset, count }) => ({ offset, count: count || 1 })),
        maxWaitMs: numberFromWire(request.maxWaitMs, MAX_WAIT_MS),
        waiter: request.waiter || undefined,
      };
      return queues.wait(nameOf(request), query, call);
    }),
    cancelJob: unary(async (request, call) => ({
      outcome: await queues.cancel(nameOf(request), addressOf(request.job), call),
    })),
    cancelJobs: unary(async (request, call) => {
      const options = { aborts: request.abort, isDryRun: request.dryRun };
      return {
        outcome: await queues.cancelJobs(nameOf(request), targetOf(request), options, call),
      };
    }),
  };
}

type QueueChange = "createQueue" | "alterQueue" | "deleteQueue" | "validateQueueChange";

/** The changes of a queue's existence and settings, and their dry run. */
function queueChanges({
  services: { queues },
}: MethodEnvironment): Pick<ServiceMethods<Contract["QueueService"]>, QueueChange> {
  const create = async (request: CreateQueueRequest, call: Call) => ({
    queue: queueToWire(await queues.create(creationOf(request), call)),
  });
  const validateCreation = async (request: CreateQueueRequest, call: Call) => {
    const queue = await queues.create(creationOf(request), call);
    return { queue: queueToWire(queue), hasFormerQueues: queue.hasFormerQueues };
  };
  const alter = async (request: AlterQueueRequest, call: Call) => ({
    queue: queueToWire(await queues.alter(nameOf(request), changesOf(request.settings), call)),
  });
  const remove = async (request: DeleteQueueRequest, call: Call) => {
    await queues.delete(nameOf(request), call);
    return {};
  };
  return {
    createQueue: unary(create),
    alterQueue: unary(alter),
    deleteQueue: unary(remove),
    validateQueueChange: unary(({ createQueue, alterQueue, deleteQueue }, call) => {
      const dryCall = { ...call, isDryRun: true };
      if (createQueue) return validateCreation(createQueue, dryCall);
      if (alterQueue) return alter(alterQueue, dryCall);
      if (deleteQueue) return remove(deleteQueue, dryCall);
      throw invalidRequest("name the change to validate");
    }),
  };
}

function nameOf(request: {
  readonly queue: string;
  readonly topic: string;
  readonly queueId?: string;
}): QueueName {
  const { queue, topic, queueId: id } = request;
  return { name: queue, topic: topic || undefined, ...(id && { id }) };
}

function creationOf(request: CreateQueueRequest): QueueCreation {
  return {
    ...nameOf(request),
    partitionCount: request.partitionCount || undefined,
    replicationFactor: request.replicationFactor || undefined,
    from: request.fromLatest ? "latest" : "earliest",
    origin: request.shareGroup ? "joined" : "created",
    messageIdWindowMs: request.messageIdWindowMs,
    ...pickQueueSettings(FIXED_QUEUE_SETTINGS, "field", ({ wire }) => request[wire]),
    ...changesOf(request.settings),
  };
}

function changesOf(changes: WireChanges | null): QueueChanges {
  return {
    ...pickQueueSettings(ALTERABLE_QUEUE_SETTINGS, "field", ({ wire }) => changes?.[wire]),
    isPaused: changes?.paused,
  };
}

function queueToWire(queue: QueueInfo): Input<QueueDescription> {
  const { name, topic, partitionCount } = queue;
  return {
    name,
    topic,
    queueId: queueIdOf(queue),
    partitionCount,
    joined: queue.origin === "joined",
    fromLatest: queue.from === "latest",
    paused: queue.isPaused,
    ...pickQueueSettings(QUEUE_SETTINGS, "wire", ({ field }) => queue[field]),
  };
}

function describedQueue(queue: QueueInfo): Input<QueueDescription> {
  return { ...queueToWire(queue), settingHistory: historyToWire(queue.settingHistory) };
}

function queryOf(filter: JobFilter | null): JobQuery {
  if (filter === null) return {};
  const { partition, fromOffset, endOffset, code, sinceMs, untilMs } = filter;
  const states = filter.states.map((name) => {
    const state = JOB_STATES.find((each) => each === name);
    if (state !== undefined) return state;
    throw invalidRequest(`a job's state is one of ${JOB_STATES.join(", ")}`);
  });
  return { states: [...new Set(states)], partition, fromOffset, endOffset, code, sinceMs, untilMs };
}

function choiceOf({ filter, maxJobs, dryRun }: PurgeJobsRequest): JobChoice {
  return { ...queryOf(filter), maxJobs, isDryRun: dryRun };
}

/** A dry run needs no bound: it tells how many there are. */
function revivalOf(request: ReviveJobsRequest): JobChoice {
  const choice = choiceOf(request);
  const { states = [], isDryRun, ...bounds } = choice;
  if (states.some((state) => state !== "dead")) throw invalidRequest("only dead jobs are revived");
  if (isDryRun === true || Object.values(bounds).some((bound) => bound !== undefined))
    return choice;
  throw invalidRequest("reviving needs a count or a filter; a dry run tells how many are dead");
}

function targetOf({ job, key, partition }: Omit<GetJobRequest, "withoutRecord">): JobTarget {
  return job === null && key !== undefined ? { key, partition } : addressOf(job);
}

function addressOf(place: JobPlace | null): JobAddress {
  if (place === null) throw invalidRequest("job is missing: give its partition and offset");
  return { partition: place.partition, offset: offsetFromWire(place.offset, "offset") };
}
