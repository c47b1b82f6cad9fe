import {
  CodedError,
  type GroupNumber,
  type Logger,
  messageOf,
  present,
  shape,
  type Time,
  type Timer,
  withTimeout,
} from "@stratalog/base";
import {
  erasureMsOf,
  groupShape as group,
  type MetadataImage,
  type PlacedQueue,
  storedResultsOf,
  storedTopics,
} from "@stratalog/metadata";
import { declareCall, jsonBody, type PeerCall } from "@stratalog/raft-host";
import { LocalResultLog } from "@stratalog/services";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { LocalBroker } from "../local-broker.ts";
import type { ErasureWait } from "./erasure-waits.ts";
import { ResultSearch, type ResultsErasure } from "./result-search.ts";

const CALL = { timeoutMs: 5_000 };
/** A search of all results may take long, and a confirmation does not wait for its end. */
const SEARCH_WAIT = { timeoutMs: 3_000, what: "the search" };
const count = shape.integer(0);

/** Asks a partition's leader which of some jobs have lost their records. Default: the locked ones. */
const JOBS = declareCall({
  method: "erasure.jobs",
  callers: "members",
  request: jsonBody(
    shape.object({ group, queue: count, offsets: shape.optional(shape.list(count)) }),
  ),
  answer: jsonBody(shape.object({ erasedOffset: count, offsets: shape.list(count) })),
});

/** Asks the leader of a queue's results how far it is with a mark of the jobs' topic. */
const RESULTS = declareCall({
  method: "erasure.results",
  callers: "members",
  request: jsonBody(shape.object({ group, partition: count, offset: count })),
  answer: jsonBody(
    shape.object({ reason: shape.optional(shape.text), position: shape.optional(count) }),
  ),
});

export interface ResultEraserOptions {
  readonly runningReplica: (group: GroupNumber) => RunningReplica | undefined;
  /** The clock of the records, by which marks become due. */
  readonly time: Time;
  /** The pause between two searches. */
  readonly backoffMs: number;
  readonly logger: Logger;
}

/** A queue that keeps results, on a topic with erasure. */
interface ErasedQueue extends PlacedQueue {
  /** Of the results' only partition. */
  readonly group: GroupNumber;
}

/** The search of the results that this broker leads in one term. */
interface LedResults {
  readonly term: number;
  readonly search: ResultSearch;
  /** Resolves when the latest run has ended, in whatever way. */
  ended: Promise<unknown>;
  /** A run that has not begun, which all callers share. */
  next?: Promise<void> | undefined;
}

/** Erases the results of erased jobs where this broker leads them, and finds what that waits for. */
export class ResultEraser {
  readonly #local: LocalBroker;
  readonly #options: ResultEraserOptions;
  readonly #led = new WeakMap<RunningReplica["replica"], LedResults>();
  readonly #askJobs;
  readonly #askResults;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(local: LocalBroker, options: ResultEraserOptions) {
    this.#local = local;
    this.#options = options;
    this.#askJobs = this.#open(JOBS, (request) => {
      const queues = options.runningReplica(request.group)?.replica.queues ?? this.#notLeader();
      return queues.findErased(request.queue, request.offsets ?? "locked");
    });
    this.#askResults = this.#open(RESULTS, async (request) => {
      const erasure = await this.#erasureOf(request);
      if (erasure.type === "waiting") return { reason: erasure.reason };
      return erasure.position < 0 ? {} : { position: erasure.position };
    });
  }

  start(): void {
    const { time, backoffMs } = this.#options;
    this.#timer = time.timers.after(backoffMs, () => {
      void this.#sweep().then(() => (this.#isStopped ? undefined : this.start()));
    });
  }

  /** A search under way fails when its replica closes. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /**
   * What the results wait for, once no replica has the records that a mark removes. From then on no
   * worker can get one of those jobs. `waitsOfMark` checks a mark among the results.
   */
  async waitsFor(
    mark: { readonly group: GroupNumber; readonly offset: number },
    waitsOfMark: (group: GroupNumber, offset: number) => Promise<readonly ErasureWait[]>,
  ): Promise<readonly ErasureWait[]> {
    const { image } = this.#local.view;
    const waits: ErasureWait[] = [];
    for (const erased of erasedQueues(image)) {
      const { partition } = erased.topic.partitions.find((one) => one.group === mark.group) ?? {};
      if (partition === undefined) continue;
      const name = `the results of queue ${erased.queue.name}`;
      const { reason, position } = await this.#askLeader(erased.group, partition, mark.offset);
      if (reason !== undefined) {
        waits.push({ kind: "results", brokerId: undefined, message: `${name} ${reason}` });
      } else if (position !== undefined) {
        const ofMark = await waitsOfMark(erased.group, position);
        waits.push(...ofMark.map((wait) => ({ ...wait, message: `${name}: ${wait.message}` })));
      }
    }
    return waits;
  }

  /** Gives marks to the results of all jobs that are erased by now, if this broker leads them. */
  async searchNow(results: GroupNumber): Promise<void> {
    const erased = erasedQueues(this.#local.view.image).find((one) => one.group === results);
    const led = erased && this.#ledResults(erased);
    if (led !== undefined) await this.#search(led);
  }

  async #askLeader(
    group: GroupNumber,
    partition: number,
    offset: number,
  ): Promise<{ readonly reason?: string; readonly position?: number }> {
    return await this.#askResults({ group, partition, offset }).catch((error: unknown) => ({
      reason: `cannot be searched right now: ${messageOf(error)}`,
    }));
  }

  async #erasureOf(request: {
    readonly group: GroupNumber;
    readonly partition: number;
    readonly offset: number;
  }): Promise<ResultsErasure> {
    const { view, steadyTime } = this.#local;
    const erased = erasedQueues(view.image).find((one) => one.group === request.group);
    const led = (erased && this.#ledResults(erased)) ?? this.#notLeader();
    // Only a search that begins after the question sees every result of the erased jobs.
    await withTimeout(steadyTime.timers, this.#search(led), SEARCH_WAIT);
    return led.search.erasureOf(request.partition, request.offset);
  }

  async #sweep(): Promise<void> {
    for (const erased of erasedQueues(this.#local.view.image)) {
      const led = this.#isStopped ? undefined : this.#ledResults(erased);
      if (led === undefined) continue;
      await this.#search(led).catch((error: unknown) => {
        if (this.#isStopped || this.#ledResults(erased) !== led) return;
        const fields = { queue: erased.queue.name, error };
        this.#options.logger.warn(fields, "results could not be erased; retrying later");
      });
    }
  }

  #search(led: LedResults): Promise<void> {
    if (led.next === undefined) {
      led.next = led.ended.then(() => {
        led.next = undefined;
        return led.search.run();
      });
      led.ended = Promise.allSettled([led.next]);
    }
    return led.next;
  }

  #ledResults({ topic, queue, group: results }: ErasedQueue): LedResults | undefined {
    const running = this.#options.runningReplica(results);
    if (running?.group.isLeaderReady !== true) return undefined;
    const { service, keys } = running.replica;
    if (service === undefined || keys === undefined) return undefined;
    const { term } = running.group;
    const known = this.#led.get(running.replica);
    if (known?.term === term) return known;
    const search = new ResultSearch({
      log: new LocalResultLog(service, keys),
      endPosition: async () => (await service.listOffset("latest")).offset,
      startPosition: () => service.logStartOffset,
      // A topic with a key index never gains partitions.
      partitionCount: topic.partitions.length,
      findErased: (partition, offsets) =>
        this.#askJobs({
          group: present(topic.partitions[partition], "a partition of the jobs").group,
          queue: queue.number,
          ...(offsets !== "locked" && { offsets }),
        }),
      wallMs: () => Math.floor(this.#options.time.clock.wallMs()),
    });
    const led = { term, search, ended: Promise.resolve() };
    this.#led.set(running.replica, led);
    return led;
  }

  /** Serves a call, and returns the function that asks it of the leader of the request's group. */
  #open<Request extends { readonly group: GroupNumber }, Answer>(
    call: PeerCall<Request, Answer>,
    answer: (request: Request) => Promise<NoInfer<Answer>>,
  ): (request: Request) => Promise<Answer> {
    const { calls, leaders, brokerId, steadyTime } = this.#local;
    call.serve(calls, answer);
    return async (request) => {
      const leader = leaders.leaderOf(request.group)?.leader ?? this.#notLeader();
      if (leader !== brokerId) return await call.ask(calls, leader, request, CALL);
      return await withTimeout(steadyTime.timers, answer(request), { ...CALL, what: call.method });
    };
  }

  #notLeader(): never {
    throw new CodedError("LEADER_NOT_AVAILABLE", "a partition has no leader at present");
  }
}

function erasedQueues(image: MetadataImage): readonly ErasedQueue[] {
  return storedTopics(image).flatMap((topic) => {
    if (topic.queues === undefined || erasureMsOf(topic.config) === undefined) return [];
    return topic.queues.flatMap((queue) => {
      const partitions = storedResultsOf(image, queue)?.partitions ?? [];
      return partitions.map((only) => ({ topic, queue, group: only.group }));
    });
  });
}
