import type { Logger, Timer, Timers } from "@stratalog/base";
import type { BrokerConfig } from "../config/broker-config.ts";
import { exposedListeners } from "../config/listener-config.ts";

/** Interval of the warning. */
const REPEAT_MS = 60_000;

/**
 * Warns now and every minute about listeners that are reachable from the network without
 * encryption. Returns a function that stops the warning.
 */
export function warnOfExposure(options: {
  readonly listeners: BrokerConfig["listeners"];
  readonly timers: Timers;
  readonly logger: Logger;
}): () => void {
  const { timers, logger } = options;
  const exposed = exposedListeners(options.listeners).map(({ name, host }) => `${name} (${host})`);
  if (exposed.length === 0) return () => {};
  let timer: Timer | undefined;
  const warn = (): void => {
    logger.warn(
      { listeners: exposed },
      "INSECURE: these listeners are not encrypted: anyone on their network can read and alter " +
        "data and tokens, and can do everything unless the access mode is enforce",
    );
    timer = timers.after(REPEAT_MS, warn);
  };
  warn();
  return () => timer?.cancel();
}
