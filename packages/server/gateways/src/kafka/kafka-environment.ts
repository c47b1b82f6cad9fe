import type { Clock, Logger, Time, Timers } from "@stratalog/base";
import type { Services } from "@stratalog/services";
import type { KafkaClient, KafkaHandler } from "./handler.ts";

/** Counts requests. `api` comes from a fixed set of names, so it is safe as a label. */
export interface KafkaMetrics {
  kafkaAnswered(api: string, durationMs: number): void;
}

/** Who was refused what, and why. */
export interface RefusedRequest {
  readonly api: string;
  readonly user: string | undefined;
  readonly reason: string;
}

/** What all connections of a listener share. */
export interface KafkaEnvironment {
  readonly listener: string;
  readonly isEncrypted: boolean;
  readonly handlers: ReadonlyMap<number, KafkaHandler>;
  readonly services: Services;
  /** The clock for timestamps and expiry, which a test may move. */
  readonly clock: Clock;
  readonly timers: Timers;
  /** The machine's own time, for durations of requests and connections. */
  readonly steadyTime: Time;
  readonly logger: Logger;
  readonly metrics: KafkaMetrics;
  readonly requestBytesMax: number;
  readonly timeoutMs: number;
  /** Reports a client that was disconnected for what it sent, or for its login. */
  refuse(client: KafkaClient, reason: string): void;
  /** Reports a request that was answered with a refusal. */
  logRefusal(client: KafkaClient, refusal: RefusedRequest): void;
}
