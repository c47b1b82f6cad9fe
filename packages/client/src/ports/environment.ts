import type { Clock, Logger, Random, Timers } from "@stratalog/base";
import type { Transport } from "./transport.ts";

/** Everything that a client uses of the outside world. */
export interface ClientEnvironment {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Timers that keep no process running. Without them an idle client learns of no new broker. */
  readonly backgroundTimers?: Timers;
  readonly random: Random;
  readonly transport: Transport;
  readonly logger: Logger;
}
