import type { Lane } from "@stratalog/raft-host";

/** A message in flight. */
export interface SimMessage {
  readonly lane: Lane;
  readonly kind: number;
  readonly payload: Uint8Array;
}

/** One of a connection's three independent, ordered streams: control, bulk or copy. */
export interface SimLane {
  /** Messages in flight, oldest first. Each arrival takes the oldest, which keeps their order. */
  readonly messages: SimMessage[];
  bytesInFlight: number;
  /** Time of the latest scheduled arrival. */
  lastArrivalMs: number;
  /** A send was refused because the lane was full, and the sender waits for it to drain. */
  isBlocked: boolean;
}

/** One broker's connection to another: its state, and the messages in flight. */
export class SimConnection {
  readonly from: number;
  readonly to: number;
  state: "down" | "up" = "down";
  /** Number of the current connection. Messages of an older one never arrive. */
  epoch = 0;
  /** Number of the current attempt to connect. An older attempt has no effect. */
  attempt = 0;
  readonly control: SimLane = createLane();
  readonly bulk: SimLane = createLane();
  readonly copy: SimLane = createLane();
  /**
   * The lane of each arrival that a cut has held back. The arrivals happen once the path is open
   * again, unless the connection breaks.
   */
  held: SimLane[] = [];

  constructor(from: number, to: number) {
    this.from = from;
    this.to = to;
  }

  lane(lane: Lane): SimLane {
    return this[lane];
  }

  /** Opens a new connection and replaces the previous one. */
  open(): void {
    this.#forget();
    this.state = "up";
  }

  /** Ends the connection; messages in flight are lost. */
  break(): void {
    this.#forget();
    this.state = "down";
  }

  #forget(): void {
    this.epoch++;
    this.held = [];
    Object.assign(this.control, createLane());
    Object.assign(this.bulk, createLane());
    Object.assign(this.copy, createLane());
  }
}

function createLane(): SimLane {
  return { messages: [], bytesInFlight: 0, lastArrivalMs: 0, isBlocked: false };
}
