import type { Clock, Logger, Random, Timers } from "@stratalog/base";
import type { ClientTelemetry } from "./client-telemetry.ts";
import type { Transport } from "./transport.ts";

/**
 * Everything that a client uses from the outside world. {@link connect} supplies the real
 * environment, and simulations supply their own.
 */
export interface ClientEnvironment {
  /** The source of wall-clock and monotonic time. */
  readonly clock: Clock;
  /** The timers for timeouts and retries. */
  readonly timers: Timers;
  /**
   * Timers that do not keep the process running. Without them, an idle client does not discover new
   * brokers.
   */
  readonly backgroundTimers?: Timers;
  /** The source of random numbers. */
  readonly random: Random;
  /** Creates the connections to brokers. */
  readonly transport: Transport;
  /** Receives warnings and diagnostic messages. */
  readonly logger: Logger;
  /** Creates the spans of writes and handlers. Default: no tracing. */
  readonly telemetry?: ClientTelemetry | undefined;
}
