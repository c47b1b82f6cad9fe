import {
  type BrokerId,
  CodedError,
  type GroupNumber,
  sleep,
  type Timers,
  withTimeout,
} from "@stratalog/base";
import type { BusyKeyStatus, JobSelection, JobSelector, QueueStatus } from "@stratalog/queues";
import type { Calls, PeerCall } from "@stratalog/raft-host";
import { LocalResultLog, type OperatedQueues, type QueueLeaders } from "@stratalog/services";
import type { HostedReplica } from "../hosting/hosting.ts";
import {
  CANCEL,
  CANCEL_JOBS,
  CHANGE,
  DESCRIBE,
  END_HOLD,
  GET,
  PEEK,
  RESET,
  WAIT,
} from "./queue-calls.ts";
import {
  APPEND_RESULTS,
  FIND_RESULTS,
  LIST_RESULTS,
  resultAsJson,
  resultOfJson,
} from "./result-calls.ts";
import { SCHEDULES } from "./schedule-calls.ts";

/** A broker serves only so many calls of its peers at a time, and waits must not use them up. */
const FORWARDED_WAITS_MAX = 100;
/** The waits beyond that limit ask the leader at this interval instead. */
const POLL_INTERVAL_MS = 1_000;

export interface QueueLeadersOptions {
  readonly self: BrokerId;
  readonly calls: Calls;
  readonly timers: Timers;
  /** The replica that runs on this broker. */
  replicaOf(
    group: GroupNumber,
  ): Pick<HostedReplica, "service" | "queues" | "schedules" | "keys"> | undefined;
}

/** The result serves a call, and returns the way to ask any broker. This one needs no network. */
function callOpener({ self, calls, timers }: QueueLeadersOptions) {
  return <Request, Answer>(
    call: PeerCall<Request, Answer>,
    answer: (request: Request) => Promise<NoInfer<Answer>>,
  ) => {
    call.serve(calls, answer);
    return async (leader: BrokerId, request: Request, { timeoutMs }: { timeoutMs: number }) =>
      leader === self
        ? await withTimeout(timers, answer(request), { timeoutMs, what: call.method })
        : await call.ask(calls, leader, request, { timeoutMs });
  };
}

function serveResults(options: QueueLeadersOptions) {
  const local = (group: GroupNumber): LocalResultLog => {
    const { service, keys } = options.replicaOf(group) ?? {};
    if (service && keys) return new LocalResultLog(service, keys);
    const message = `broker ${options.self} does not serve the results`;
    throw new CodedError("LEADER_NOT_AVAILABLE", message);
  };
  const open = callOpener(options);
  const append = open(APPEND_RESULTS, async ({ group, entries }) => {
    await local(group).append(entries.map(resultOfJson));
    return undefined;
  });
  const find = open(FIND_RESULTS, async ({ group, jobs }) =>
    (await local(group).find(jobs)).map(resultAsJson),
  );
  const list = open(LIST_RESULTS, (page) => local(page.group).list(page));
  return (
    leader: BrokerId,
    group: GroupNumber,
    limit: { timeoutMs: number },
  ): OperatedQueues["results"] => ({
    append: (entries) => append(leader, { group, entries: entries.map(resultAsJson) }, limit),
    find: async (jobs) => (await find(leader, { group, jobs }, limit)).map(resultOfJson),
    list: (page) => list(leader, { ...page, group }, limit),
  });
}

/** Serves each call, and returns the functions that ask it of any broker. */
function serveCalls(options: QueueLeadersOptions) {
  const { self } = options;
  const local = (group: GroupNumber) => {
    const { service, queues, schedules } = options.replicaOf(group) ?? {};
    if (service && queues && schedules) return { service, queues, schedules };
    throw new CodedError("LEADER_NOT_AVAILABLE", `broker ${self} does not serve the partition`);
  };
  const open = callOpener(options);
  const describe = open(DESCRIBE, async ({ group, queue }) =>
    withKeysAs(await local(group).queues.describe(queue), (key: Uint8Array) =>
      Buffer.from(key).toString("base64"),
    ),
  );
  const peek = open(PEEK, async ({ group, queue, ...request }) => {
    const { jobs, batches, nextOffset } = await local(group).queues.peek(queue, request);
    const encoded = batches.map((batch) => Buffer.from(batch).toString("base64"));
    return { jobs, batches: encoded, nextOffset };
  });
  const change = open(CHANGE, ({ group, queue, action, ...selection }) =>
    local(group).queues[action](queue, selection),
  );
  const cancel = open(CANCEL, ({ group, queue, offset }) =>
    local(group).queues.cancel(queue, offset),
  );
  const schedules = open(SCHEDULES, (query) =>
    local(query.group).schedules.describe(query.queue, query),
  );
  const cancelJobs = open(CANCEL_JOBS, ({ group, queue, job, ...how }) =>
    local(group).queues.cancelJobs(queue, selectorOf(job), how),
  );
  const get = open(GET, async ({ group, queue, job, hasRecord }) => {
    const found = await local(group).queues.get(queue, selectorOf(job), { hasRecord });
    if (found.type !== "found") return found;
    return { ...found, batch: found.batch && Buffer.from(found.batch).toString("base64") };
  });
  const wait = open(WAIT, (request) => local(request.group).queues.wait(request.queue, request));
  const endHold = open(END_HOLD, async ({ group, queue }) => {
    await local(group).queues.endHold(queue);
    return undefined;
  });
  const reset = open(RESET, async ({ group, queue, to }) => {
    const { service, queues } = local(group);
    // The jobs of an open transaction are added when it commits, so "latest" does not pass them.
    const bound = to.type === "earliest" ? "earliest" : "stable";
    const offset = to.type === "offset" ? to.offset : (await service.listOffset(bound)).offset;
    await queues.reset(queue, offset);
    return undefined;
  });
  return { describe, peek, change, cancel, cancelJobs, get, wait, schedules, endHold, reset };
}

/** Serves what operators ask other brokers of the queues here, and returns the way to ask. */
export function openQueueLeaders(options: QueueLeadersOptions): QueueLeaders {
  const { describe, peek, change, cancel, cancelJobs, get, wait, schedules, endHold, reset } =
    serveCalls(options);
  let forwardedCount = 0;
  const waitAt: typeof wait = async (leader, request, limit) => {
    if (leader === options.self) return await wait(leader, request, limit);
    if (forwardedCount < FORWARDED_WAITS_MAX) {
      forwardedCount++;
      return await wait(leader, request, limit).finally(() => forwardedCount--);
    }
    const answer = await wait(leader, { ...request, maxWaitMs: 0 }, limit);
    if (answer.ended.length > 0) return answer;
    await sleep(options.timers, Math.min(request.maxWaitMs, POLL_INTERVAL_MS));
    return answer;
  };
  const resultsAt = serveResults(options);
  return {
    queuesAt: (leader, group, limit): OperatedQueues => {
      const changeBy = (action: "revive" | "purge") => (queue: number, selection: JobSelection) =>
        change(leader, { ...selection, group, queue, action }, limit);
      return {
        describe: async (queue) =>
          withKeysAs(await describe(leader, { group, queue }, limit), (key: string) =>
            Buffer.from(key, "base64"),
          ),
        peek: async (queue, request) => {
          const { jobs, batches, nextOffset } = await peek(
            leader,
            { ...request, group, queue },
            limit,
          );
          return { jobs, batches: batches.map((text) => Buffer.from(text, "base64")), nextOffset };
        },
        results: resultsAt(leader, group, limit),
        revive: changeBy("revive"),
        purge: changeBy("purge"),
        cancel: (queue, offset) => cancel(leader, { group, queue, offset }, limit),
        schedules: (queue, query) => schedules(leader, { ...query, group, queue }, limit),
        cancelJobs: (queue, job, how) =>
          cancelJobs(leader, { ...how, group, queue, job: selectorAsJson(job) }, limit),
        get: async (queue, job, how) => {
          const found = await get(
            leader,
            { ...how, group, queue, job: selectorAsJson(job) },
            limit,
          );
          if (found.type !== "found") return found;
          return { ...found, batch: found.batch ? Buffer.from(found.batch, "base64") : undefined };
        },
        wait: (queue, request) => waitAt(leader, { ...request, group, queue }, limit),
        endHold: (queue) => endHold(leader, { group, queue }, limit),
        reset: (queue, target) => {
          const to =
            typeof target === "number"
              ? ({ type: "offset", offset: target } as const)
              : { type: target };
          return reset(leader, { group, queue, to }, limit);
        },
      };
    },
  };
}

type StatusWith<Key> = Omit<QueueStatus, "busiestKeys"> & {
  readonly busiestKeys?:
    | readonly (Omit<BusyKeyStatus, "key"> & { key?: Key | undefined })[]
    | undefined;
};

function withKeysAs<From, To>(
  { busiestKeys, ...status }: StatusWith<From>,
  convert: (key: From) => To,
): StatusWith<To> {
  const converted = busiestKeys?.map(({ key, ...load }) =>
    key === undefined ? load : { ...load, key: convert(key) },
  );
  return converted === undefined ? status : { ...status, busiestKeys: converted };
}

function selectorAsJson(job: JobSelector) {
  return typeof job === "number"
    ? ({ type: "offset", offset: job } as const)
    : ({ type: "key", base64: Buffer.from(job).toString("base64") } as const);
}

function selectorOf(json: ReturnType<typeof selectorAsJson>): JobSelector {
  return json.type === "offset" ? json.offset : Buffer.from(json.base64, "base64");
}
