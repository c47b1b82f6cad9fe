import { CodedError, type Timer } from "@stratalog/base";
import type { Input, WorkOpen } from "@stratalog/protocol";
import { isAccessError } from "../../connection/core/access-errors.ts";
import { backoffMs, LEADER_BACKOFF } from "../../connection/core/backoff.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { type LinkListener, WorkLink } from "./work-link.ts";

/** Gets what the brokers say, and what becomes of the links. */
export interface LinksListener extends LinkListener {
  onNewLeader(partition: number): void;
  /** No retry helps. */
  onFailure(error: CodedError): void;
}

/** A broker that owes an answer for this long may have been replaced as the leader. */
const DOUBT_MS = 500;
/** After this long its stream is given up, so that the worker's room can go to other brokers. */
const SILENT_MS = { min: 2_000, max: 8_000 };
/** An idle worker renews its asks this often, which shows that the broker is alive. */
const ASK_WAIT_MS = { min: 1_000, max: 10_000 };
/** A leader that is cut off cannot say that it has been replaced. */
const REFRESH_MS = 5_000;
/** A broker may hear of a new queue later than the one that described it. */
const NEW_QUEUE_MS = 3_000;

/** Keeps one link to each broker that leads a partition of a queue's topic. */
export class LeaderLinks {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #open: Input<WorkOpen>;
  readonly #listener: LinksListener;
  readonly #links = new Map<number, WorkLink>();
  /** Brokers that have accepted this worker before. */
  readonly #accepted = new Set<number>();
  readonly #askWaitMs: number;
  readonly #silentMsMax: number;
  readonly #startedMs: number;
  readonly #stopWatching: () => void;
  readonly #closed = new AbortController();
  /** The links of leaders that have accepted the worker. */
  serving: readonly WorkLink[] = [];
  /** Whether the worker has ever been able to get jobs. */
  wasServed = false;
  #lastError: CodedError | undefined;
  #refreshedMs: number;
  /** Refreshes in a row after which leaders and links still disagreed. */
  #attempt = 0;
  #isRefreshing = false;
  #timer: Timer | undefined;

  constructor(
    cluster: Cluster,
    open: Input<WorkOpen> & { topic: string },
    lockMs: number,
    listener: LinksListener,
  ) {
    // A stream that was dropped silently must be replaced before a lock that went into it expires.
    this.#askWaitMs = within(ASK_WAIT_MS, lockMs / 3);
    this.#silentMsMax = within(SILENT_MS, lockMs / 2);
    this.#cluster = cluster;
    this.#topic = open.topic;
    this.#open = open;
    this.#listener = listener;
    this.#startedMs = cluster.environment.clock.monotonicMs();
    this.#refreshedMs = this.#startedMs;
    this.#stopWatching = cluster.cache.onNewLeader((topic, partition) => {
      if (topic !== this.#topic) return;
      this.connect();
      listener.onNewLeader(partition);
    });
  }

  get all(): Iterable<WorkLink> {
    return this.#links.values();
  }

  /** Whether the worker can get the jobs of at least one partition. */
  get isServed(): boolean {
    return this.serving.some(({ layout }) => layout?.partitions.length !== 0);
  }

  /** Why the worker can get no jobs. Undefined if it can, or if nothing has failed yet. */
  get problem(): CodedError | undefined {
    return this.isServed ? undefined : this.#lastError;
  }

  linkOf(partition: number): WorkLink | undefined {
    const leader = this.#cluster.cache.leader(this.#topic, partition);
    return leader === undefined ? undefined : this.#links.get(leader.brokerId);
  }

  /** Opens the links that are missing. */
  connect(): void {
    for (const brokerId of this.#leaderIds()) {
      const connection = this.#links.has(brokerId) ? undefined : this.#cluster.broker(brokerId);
      if (connection === undefined) continue;
      const link = new WorkLink({ brokerId, connection }, this.#open, this.#askWaitMs, {
        ...this.#listener,
        onLayout: (opened) => this.#onLayout(opened),
        onEnd: (ended, error) => this.#onEnd(ended, error),
      });
      this.#links.set(brokerId, link);
    }
    this.#noteServing();
  }

  /** Learns from a broker's refusal to serve a partition. */
  noteRefusal(link: WorkLink, partition: number, error: CodedError): void {
    if (!this.#cluster.cache.applyHint(this.#topic, partition, error.details)) this.#refreshSoon();
    if (error.code === "NOT_LEADER") return;
    const what = `broker ${link.brokerId} does not serve ${this.#topic}/${partition}`;
    this.#cluster.waits.note(`queue ${this.#open.queue}`, `${what}: ${error.message}`);
  }

  tick(periodMs: number, nowMs: number): void {
    let isInDoubt = nowMs >= this.#refreshedMs + REFRESH_MS || !this.#isAgreed();
    const leaderIds = this.#leaderIds();
    for (const link of this.#links.values()) {
      const silentMs = link.tick(periodMs, nowMs);
      const leads = leaderIds.has(link.brokerId);
      isInDoubt ||= silentMs >= DOUBT_MS;
      if (silentMs >= DOUBT_MS && silentMs < DOUBT_MS + periodMs) link.ping();
      if (silentMs >= (leads ? this.#silentMsMax : 2 * DOUBT_MS)) {
        link.end(new CodedError("REQUEST_TIMED_OUT", `no response for ${silentMs} ms`));
      } else if ((!leads || link.hasBetterRoute) && link.isIdle) {
        this.#links.delete(link.brokerId);
        link.end();
        if (leads) this.connect();
      }
    }
    this.#noteServing();
    if (isInDoubt) this.#refreshSoon();
    else this.#attempt = 0;
  }

  close(): void {
    this.#closed.abort();
    this.#stopWatching();
    this.#timer?.cancel();
    for (const link of this.#links.values()) link.end();
    this.#links.clear();
    this.serving = [];
  }

  #onLayout(link: WorkLink): void {
    this.#accepted.add(link.brokerId);
    this.#cluster.trust(link.brokerId);
    this.#noteServing();
    if (this.#isContradicted(link)) this.#refreshSoon();
    this.#listener.onLayout(link);
  }

  #onEnd(link: WorkLink, error: CodedError): void {
    this.#links.delete(link.brokerId);
    this.#noteServing();
    this.#lastError = error;
    this.#listener.onEnd(link, error);
    if (this.#isFinal(link, error)) {
      this.#listener.onFailure(error);
      return;
    }
    this.#cluster.suspect(link.brokerId, error);
    this.#refreshSoon();
  }

  #isFinal({ brokerId }: WorkLink, error: CodedError): boolean {
    if (error.code !== "QUEUE_NOT_FOUND") {
      return (
        isAccessError(error) || ["INVALID_REQUEST", "UNSUPPORTED_VERSION"].includes(error.code)
      );
    }
    const ageMs = this.#cluster.environment.clock.monotonicMs() - this.#startedMs;
    return this.#accepted.has(brokerId) || ageMs >= NEW_QUEUE_MS;
  }

  #leaderIds(): Set<number> {
    const leaders = this.#cluster.cache.topic(this.#topic)?.leaders ?? [];
    return new Set(leaders.flatMap((leader) => leader?.brokerId ?? []));
  }

  #noteServing(): void {
    const leaderIds = this.#leaderIds();
    this.serving = [...this.#links.values()].filter(
      (link) => link.layout !== undefined && leaderIds.has(link.brokerId),
    );
    if (this.isServed) {
      this.wasServed = true;
      this.#lastError = undefined;
    } else if (this.wasServed) {
      const message = `no leader serves queue ${this.#open.queue}: are most of its brokers running?`;
      this.#lastError ??= new CodedError("LEADER_NOT_AVAILABLE", message);
    }
  }

  /** Whether each partition is served by the broker that the metadata names. */
  #isAgreed(): boolean {
    let count = 0;
    for (const link of this.#links.values()) {
      if (this.#isContradicted(link)) return false;
      count += link.layout?.partitions.length ?? 0;
    }
    return count === this.#cluster.cache.topic(this.#topic)?.leaders.length;
  }

  #isContradicted({ brokerId, layout }: WorkLink): boolean {
    if (layout === undefined) return false;
    const leaders = this.#cluster.cache.topic(this.#topic)?.leaders ?? [];
    if (layout.partitionCount > leaders.length) return true;
    return layout.partitions.some((partition) => leaders[partition]?.brokerId !== brokerId);
  }

  #refreshSoon(): void {
    if (this.#isRefreshing || this.#closed.signal.aborted) return;
    this.#isRefreshing = true;
    const { timers, random } = this.#cluster.environment;
    const waitMs = backoffMs(LEADER_BACKOFF, ++this.#attempt, random);
    this.#timer = timers.after(waitMs, () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const cluster = this.#cluster;
    let failure: CodedError | undefined;
    try {
      await cluster.refresh([this.#topic], this.#closed.signal);
      failure = cluster.cache.topicError(this.#topic);
    } catch (error) {
      // The cluster has logged that it is not reached, and the next tick tries again.
      failure = CodedError.from(error);
    }
    if (this.#closed.signal.aborted) return;
    this.#isRefreshing = false;
    this.#lastError = failure ?? this.#lastError;
    this.#refreshedMs = cluster.environment.clock.monotonicMs();
    if (failure !== undefined && !failure.retriable) {
      this.#listener.onFailure(failure);
      return;
    }
    this.connect();
    this.#listener.onChange();
  }
}

function within({ min, max }: { readonly min: number; readonly max: number }, ms: number): number {
  return Math.min(max, Math.max(min, Math.floor(ms)));
}
