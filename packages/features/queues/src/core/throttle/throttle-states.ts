import { VarintReader, VarintWriter } from "../varints.ts";
import { DeliveryHistory } from "./delivery-history.ts";

/**
 * Updates what a queue's rate and hold depend on. It needs the extended format.
 *
 * Its times are on the partition's *steady clock*. Each leader continues that clock from the last
 * reading in the log, by its own monotonic clock. It can therefore lose time, but never gains any.
 */
export interface ThrottleChange {
  readonly type: "throttle";
  readonly timeMs: number;
  /** The jobs that were sent to workers at `timeMs`. */
  readonly deliveredCount: number;
  /** All jobs that are locked, but not sent yet. */
  readonly pendingCount: number;
  readonly heldUntilMs: number;
}

export interface ThrottleState extends Pick<ThrottleChange, "pendingCount" | "heldUntilMs"> {
  readonly history: DeliveryHistory;
}

/** The replicated state of a partition's rates and holds. A reset of a queue does not change it. */
export class ThrottleStates {
  /** The last reading of the steady clock. */
  timeMs = 0;
  /** By number. A queue that never had a rate or a hold has no entry. */
  readonly queues = new Map<number, ThrottleState>();
  #chunk: Uint8Array | undefined;

  static restore(chunk: Uint8Array | undefined): ThrottleStates {
    const states = new ThrottleStates();
    if (chunk === undefined) return states;
    const reader = new VarintReader(chunk);
    states.timeMs = reader.number();
    while (!reader.isAtEnd) {
      const queue = reader.number();
      const [pendingCount, heldUntilMs] = [reader.number(), reader.number()];
      const history = DeliveryHistory.read(reader);
      states.queues.set(queue, { pendingCount, heldUntilMs, history });
    }
    return states;
  }

  /** The encoded form, if there is any state. It is the same array until something changes. */
  get chunk(): Uint8Array | undefined {
    if (this.#chunk !== undefined || this.queues.size === 0) return this.#chunk;
    const writer = new VarintWriter().number(this.timeMs);
    for (const [queue, { pendingCount, heldUntilMs, history }] of this.queues) {
      history.write(writer.number(queue).number(pendingCount).number(heldUntilMs));
    }
    return (this.#chunk = writer.toBytes());
  }

  apply(queue: number, change: ThrottleChange): void {
    const { timeMs, deliveredCount, pendingCount, heldUntilMs } = change;
    const history = this.queues.get(queue)?.history ?? new DeliveryHistory();
    history.add(timeMs, deliveredCount);
    this.queues.set(queue, { pendingCount, heldUntilMs, history });
    this.timeMs = timeMs;
    this.#chunk = undefined;
  }

  drop(queue: number): void {
    if (this.queues.delete(queue)) this.#chunk = undefined;
  }
}

export function writeThrottleChange(writer: VarintWriter, change: ThrottleChange): void {
  writer.number(change.timeMs).number(change.deliveredCount);
  writer.number(change.pendingCount).number(change.heldUntilMs);
}

export function readThrottleChange(reader: VarintReader): ThrottleChange {
  const [timeMs, deliveredCount] = [reader.number(), reader.number()];
  const [pendingCount, heldUntilMs] = [reader.number(), reader.number()];
  return { type: "throttle", timeMs, deliveredCount, pendingCount, heldUntilMs };
}
