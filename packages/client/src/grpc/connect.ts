import {
  backgroundTimers,
  type Logger,
  machineClock,
  machineRandom,
  machineTimers,
} from "@stratalog/base";
import type { OptionSetOf } from "../core/options/option-check.ts";
import {
  aFunction,
  either,
  flag,
  listOf,
  numberFrom,
  objectWith,
  aText,
} from "../core/options/option-kind.ts";
import { type ClientOptions, Stratalog } from "../io/stratalog.ts";
import { takeOptions } from "../io/take-options.ts";
import { channelSecurity, type ClientTls } from "./client-tls.ts";
import { grpcTransport } from "./grpc-connection.ts";
import { stderrLogger } from "./stderr-logger.ts";

/** Options of `connect`. */
export interface ConnectOptions extends ClientOptions {
  /**
   * Receives what the client waits for and how it handles failures; a pino logger fits. Default:
   * warnings go to stderr.
   */
  readonly logger?: Logger;
  /**
   * Timestamp for records that are sent without one, in milliseconds since 1970. Default: the
   * machine's clock.
   */
  readonly now?: () => number;
  /** Encrypts; `true` trusts Node's authorities. Default: no encryption. */
  readonly tls?: boolean | ClientTls;
}

/** The rules of the options, with the names that other clients use for them. */
export const CONNECT_OPTIONS: OptionSetOf<ConnectOptions> = {
  owner: "connect",
  code: "INVALID_CONFIG",
  rules: {
    brokers: {
      kind: listOf(aText, 'a list of "host:port"'),
      isRequired: true,
      otherWords: ["bootstrapServers", "servers", "hosts"],
    },
    clientId: { kind: aText },
    requestTimeoutMs: { kind: numberFrom(1, 300_000) },
    logger: {
      kind: objectWith("a logger, as pino's", "debug", "info", "warn"),
      otherWords: ["logCreator"],
    },
    now: { kind: aFunction },
    tls: { kind: either(flag, objectWith("{ ca, cert, key, serverName }")), otherWords: ["ssl"] },
  },
};

/**
 * Makes a client of the cluster that these brokers belong to. The first call dials; it rejects with
 * BROKER_NOT_AVAILABLE and the addresses when no broker answers. Throws INVALID_CONFIG.
 */
export function connect(options: ConnectOptions): Stratalog {
  const logger = (options as Partial<ConnectOptions> | undefined)?.logger ?? stderrLogger;
  const taken = takeOptions(CONNECT_OPTIONS, options, logger);
  const { tls, now } = taken;
  const security = tls === undefined || tls === false ? undefined : channelSecurity(tls);
  const transport = grpcTransport({
    clock: machineClock,
    timers: machineTimers,
    logger,
    security,
  });
  return new Stratalog(
    {
      clock: now === undefined ? machineClock : { ...machineClock, wallMs: now },
      timers: machineTimers,
      backgroundTimers,
      random: machineRandom,
      transport,
      logger,
    },
    taken,
  );
}
