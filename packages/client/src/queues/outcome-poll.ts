import { CodedError, randomUuid } from "@stratalog/base";
import type { AwaitedJobs, EndedJobs, QueueDescription as WireQueue } from "@stratalog/protocol";
import type { Cluster } from "../connection/cluster.ts";
import { isOutage, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import { callQueueWith } from "./queue-calls.ts";

/** A broker's limit for one call. */
const JOBS_MAX = 10_000;
/** This is below the timeout of a read, so a broker that hangs is noticed as in any other call. */
const POLL_MS = 3_000;
/** Each call names all jobs, so a poll pauses a millisecond for this many before it calls again. */
const JOBS_PER_PAUSE_MS = 200;
/** A client with more polls lets them last longer, so that they cost the brokers few calls. */
const FEW_POLLS_MAX = 100;
const EXTRA_MS_PER_POLL = 20;
const EXTRA_MS_MAX = 12_000;
/** Many polls may begin together, and a broker needs this long to work through such a burst. */
const BURST_MS = 8_000;

const pollsByClient = new WeakMap<Cluster, Set<OutcomePoll>>();

interface Wait {
  readonly offset: number;
  readonly answer: PromiseWithResolvers<EndedJobs>;
}

/**
 * The long poll that all of a client's waits for one partition's jobs share, from any queue object.
 * A new wait sends a new call, which makes the leader answer the previous one. Cancelling that one
 * instead would run into the limit that HTTP/2 servers put on resets.
 */
export class OutcomePoll {
  readonly #cluster: Cluster;
  readonly #target: { queue: string; topic: string; queueId: string; partition: number };
  readonly #waiter: string;
  /** The client's polls, which include this one until its last wait has left. */
  readonly #polls: Set<OutcomePoll>;
  readonly #waits = new Set<Wait>();
  readonly #ended = new AbortController();
  #leader: number | undefined;
  #openCallCount = 0;
  #lastCallNumber = 0;
  /** The newest call has been answered, or lacks a wait. */
  #needsCall = false;
  #isScheduled = false;

  /** The poll to which a new wait belongs. The caller must call `wait` at once. */
  static of(cluster: Cluster, queue: WireQueue, partition: number): OutcomePoll {
    const polls = pollsByClient.getOrInsert(cluster, new Set());
    for (const poll of polls) if (poll.#accepts(queue, partition)) return poll;
    return new OutcomePoll(cluster, queue, partition, polls);
  }

  constructor(cluster: Cluster, queue: WireQueue, partition: number, polls: Set<OutcomePoll>) {
    this.#cluster = cluster;
    this.#target = { queue: queue.name, topic: queue.topic, queueId: queue.queueId, partition };
    this.#waiter = randomUuid(cluster.environment.random);
    this.#polls = polls.add(this);
    this.#leader = cluster.cache.topic(queue.topic)?.leaders[partition]?.brokerId;
  }

  #accepts({ queueId }: WireQueue, partition: number): boolean {
    const isSame = this.#target.queueId === queueId && this.#target.partition === partition;
    return isSame && this.#waits.size < JOBS_MAX;
  }

  /** `race` rejects when the caller stops waiting. */
  async wait(offset: number, race: <T>(answer: Promise<T>) => Promise<T>): Promise<EndedJobs> {
    const wait = { offset, answer: Promise.withResolvers<EndedJobs>() };
    this.#waits.add(wait);
    this.#needsCall = true;
    this.#schedule();
    try {
      return await race(wait.answer.promise);
    } finally {
      this.#waits.delete(wait);
      if (this.#waits.size === 0) {
        this.#ended.abort();
        this.#polls.delete(this);
      }
    }
  }

  /** At most two calls are open, the newest and the one that it ends, so none pile up. */
  #schedule(): void {
    if (!this.#needsCall || this.#isScheduled || this.#openCallCount > 1) return;
    this.#isScheduled = true;
    const { timers } = this.#cluster.environment;
    const pauseMs = Math.floor(this.#waits.size / JOBS_PER_PAUSE_MS);
    if (pauseMs === 0) timers.endOfTurn(() => void this.#call());
    else timers.after(pauseMs, () => void this.#call());
  }

  /** The extra time is random, so that polls that began together do not keep ending together. */
  #times(): { readonly maxWaitMs: number; readonly attemptTimeoutMs?: number } {
    const { environment, options } = this.#cluster;
    const limitMs = Math.ceil(options.requestTimeoutMs / 2);
    const furtherCount = this.#polls.size - FEW_POLLS_MAX;
    if (furtherCount <= 0) return { maxWaitMs: Math.min(POLL_MS, limitMs) };
    const extraMs = Math.min(furtherCount * EXTRA_MS_PER_POLL, EXTRA_MS_MAX);
    const maxWaitMs = Math.min(POLL_MS + environment.random.below(extraMs), limitMs);
    return { maxWaitMs, attemptTimeoutMs: maxWaitMs + BURST_MS };
  }

  async #call(): Promise<void> {
    this.#isScheduled = this.#needsCall = false;
    if (this.#waits.size === 0) return;
    // A later wait must not get this call's answer: its job may have been revived in between.
    const waits = [...this.#waits].toSorted((a, b) => a.offset - b.offset);
    const number = ++this.#lastCallNumber;
    const [cluster, { signal }] = [this.#cluster, this.#ended];
    const poll = { signal, brokerId: this.#leader, ...this.#times() };
    const { maxWaitMs } = poll;
    const asked = { ranges: rangesOf(waits), maxWaitMs, waiter: this.#waiter };
    this.#openCallCount++;
    try {
      const request = { ...this.#target, ...asked };
      const { ended, leader } = await callQueueWith(cluster, "waitJobs", request, poll);
      this.#leader = leader;
      resolveEnded(waits, ended);
    } catch (error) {
      // The pause fails only when the waits have ended.
      if (isOutage(error)) await cluster.scope.sleep(OUTAGE_PAUSE_MS, signal).catch(() => {});
      else for (const { answer } of waits) answer.reject(CodedError.from(error));
    }
    this.#openCallCount--;
    if (number === this.#lastCallNumber) this.#needsCall = true;
    this.#schedule();
  }
}

function rangesOf(ascending: readonly Wait[]): readonly AwaitedJobs[] {
  const ranges: { offset: number; count: number }[] = [];
  for (const { offset } of ascending) {
    const last = ranges.at(-1);
    if (last === undefined || last.offset + last.count < offset) ranges.push({ offset, count: 1 });
    else last.count = offset + 1 - last.offset;
  }
  return ranges;
}

function resolveEnded(ascending: readonly Wait[], ended: readonly EndedJobs[]): void {
  let at = 0;
  for (const { offset, answer } of ascending) {
    let range = ended[at];
    while (range !== undefined && range.offset + range.count <= offset) range = ended[++at];
    if (range !== undefined && range.offset <= offset) answer.resolve(range);
  }
}
