import type { Timer } from "@stratalog/base";
import type { PartitionQueue } from "./core/partition-queue.ts";
import { SendRounds } from "./core/send-rounds.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ClientEnvironment } from "../ports/environment.ts";

/** What the scheduler calls of a `Sender`. */
export interface ScheduledSender {
  /** Sends what its dirty queues have. */
  dispatch(): void;
  markDirty(queue: PartitionQueue): void;
}

const BY_CLUSTER = new WeakMap<Cluster, DispatchScheduler>();

/**
 * Lets all senders of one client dispatch together, at the end of a turn of the event loop. So its
 * producers, streams and queues share their rounds, and one timer.
 */
export class DispatchScheduler {
  readonly #environment: ClientEnvironment;
  readonly #rounds = new SendRounds<PartitionQueue>();
  readonly #scheduled = new Set<ScheduledSender>();
  /** The senders of the queues that wait for the next round. */
  readonly #senders = new WeakMap<PartitionQueue, ScheduledSender>();
  #isScheduled = false;
  #wakeUp: { readonly dueMs: number; readonly timer: Timer } | undefined;

  static of(cluster: Cluster): DispatchScheduler {
    return BY_CLUSTER.getOrInsertComputed(
      cluster,
      () => new DispatchScheduler(cluster.environment),
    );
  }

  private constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  /** Has the sender dispatch at the end of this turn of the event loop. */
  schedule(sender: ScheduledSender): void {
    this.#scheduled.add(sender);
    this.#runAtEndOfTurn();
  }

  /** Whether the queue must wait for the next round. Its sender then marks it dirty. */
  hold(queue: PartitionQueue, sender: ScheduledSender): boolean {
    const isHeld = this.#rounds.hold(queue);
    if (isHeld) this.#senders.set(queue, sender);
    return isHeld;
  }

  onSent(queue: PartitionQueue): void {
    this.#rounds.onSent(queue);
  }

  /** The queue's batch was stored or refused, or will get no answer. */
  onAnswer(queue: PartitionQueue): void {
    this.#rounds.onAnswer(queue, this.#environment.clock.monotonicMs());
    this.#runAtEndOfTurn();
  }

  /** The queue's sender has stopped. */
  forget(queue: PartitionQueue): void {
    const nowMs = this.#environment.clock.monotonicMs();
    this.#rounds.forget(queue, nowMs);
    this.#scheduleWakeUp(nowMs);
  }

  #runAtEndOfTurn(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#environment.timers.endOfTurn(() => this.#run());
  }

  #run(): void {
    const nowMs = this.#environment.clock.monotonicMs();
    for (const queue of this.#rounds.endIfDue(nowMs)) this.#senders.get(queue)?.markDirty(queue);
    const senders = [...this.#scheduled];
    this.#scheduled.clear();
    this.#isScheduled = false;
    for (const sender of senders) sender.dispatch();
    this.#rounds.startIfBusy(nowMs);
    this.#scheduleWakeUp(nowMs);
  }

  #scheduleWakeUp(nowMs: number): void {
    const dueMs = this.#rounds.releaseMs;
    if (dueMs === this.#wakeUp?.dueMs) return;
    this.#wakeUp?.timer.cancel();
    this.#wakeUp = undefined;
    if (dueMs === undefined) return;
    const timer = this.#environment.timers.after(Math.max(0, Math.ceil(dueMs - nowMs)), () => {
      this.#wakeUp = undefined;
      this.#runAtEndOfTurn();
    });
    this.#wakeUp = { dueMs, timer };
  }
}
