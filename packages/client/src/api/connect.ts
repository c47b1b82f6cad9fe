import {
  backgroundTimers,
  CodedError,
  isLoopback,
  type Logger,
  machineClock,
  machineRandom,
  machineTimers,
  SUBCODE,
} from "@stratalog/base";
import { brokerAddresses } from "../connection/core/broker-addresses.ts";
import { type OptionSetOf, takeOptions } from "../core/options/option-check.ts";
import {
  aFunction,
  aName,
  aText,
  either,
  flag,
  listOf,
  numberFrom,
  objectWith,
  oneOf,
  type OptionKind,
  orForms,
} from "../core/options/option-kind.ts";
import { authTransport } from "../connection/auth/auth-transport.ts";
import { AUTH_OPTIONS, checkAuth, type ClientAuth } from "../connection/auth/client-auth.ts";
import { logInBy } from "../connection/auth/log-in.ts";
import { checkRuntime } from "./check-runtime.ts";
import { type ClientOptions, Stratalog } from "./stratalog.ts";
import type { ClientTelemetry } from "../ports/client-telemetry.ts";
import type { TokenTransport } from "../ports/token-connection.ts";
import type { Transport } from "../ports/transport.ts";
import { channelSecurity, type ClientTls, hostOf, TLS_OPTIONS } from "../grpc/client-tls.ts";
import { grpcTransport } from "../grpc/grpc-connection.ts";
import type { PemSource } from "../grpc/renewed-tls.ts";
import { stderrLogger } from "../grpc/stderr-logger.ts";

/** The options of {@link connect}. `ConnectOptions<PemSource>` also allows functions in `tls`. */
export interface ConnectOptions<Pem extends PemSource = string | Uint8Array> extends ClientOptions {
  /**
   * Receives the client's warnings and diagnostic messages. A pino logger works as it is. Default:
   * warnings go to stderr.
   */
  readonly logger?: Logger;
  /**
   * Returns the timestamp for records that are sent without one, in milliseconds since 1970.
   * Default: the system clock, corrected by the brokers' if it is off.
   */
  readonly now?: () => number;
  /**
   * Encrypts connections with TLS. `true` trusts the CA certificates that come with Node.js.
   * Default: no encryption.
   */
  readonly tls?: boolean | ClientTls<Pem>;
  /**
   * The credentials to authenticate with. Default: the user named in the client certificate, or
   * else `anonymous`.
   */
  readonly auth?: ClientAuth;
  /**
   * Traces writes and handlers, and carries the trace context in the headers of records. Pass
   * `openTelemetry()` of `@stratalog/client/opentelemetry`. Default: no tracing.
   */
  readonly telemetry?: ClientTelemetry | undefined;
}

const aRack: OptionKind = {
  ...aName,
  allowed: "a string of at most 255 characters",
  accepts: (value) => typeof value === "string" && value.length <= 255,
};

/** The rules of the options. */
export const CONNECT_OPTIONS: OptionSetOf<ConnectOptions> = {
  owner: "connect",
  code: "INVALID_CONFIG",
  rules: {
    brokers: { kind: listOf(aText, 'a list of "host:port"'), isRequired: true },
    clientId: { kind: aName },
    rack: { kind: aRack },
    requestTimeoutMs: { kind: numberFrom(1, 300_000) },
    route: { kind: oneOf("auto", "direct", "entry") },
    logger: { kind: objectWith("a logger with a warn method", "warn") },
    now: { kind: aFunction },
    telemetry: {
      kind: orForms(objectWith("the result of openTelemetry()", "startSpan"), [false, null]),
    },
    tls: {
      kind: either(flag, objectWith("{ ca, cert, key, serverName }")),
      isSecret: true,
      parts: TLS_OPTIONS,
    },
    auth: {
      kind: objectWith("{ user, password } or { token }"),
      isSecret: true,
      parts: AUTH_OPTIONS,
    },
  },
};

/**
 * Creates a client for the cluster that the given brokers belong to. Create one per process, and
 * close it when you are finished.
 *
 * This function returns immediately, and the first call on the client opens the connections. If no
 * broker responds, that call rejects with BROKER_NOT_AVAILABLE. Invalid options throw
 * INVALID_CONFIG, and so does a call in Cloudflare Workers, which have no gRPC.
 *
 * @example
 * ```ts
 * import { connect } from "@stratalog/client";
 *
 * const log = connect({ brokers: ["127.0.0.1:9105"] });
 * try {
 *   await log.admin().createTopic({ name: "orders", ifNotExists: true });
 *   await log.producer().send({ topic: "orders", key: "order-17", value: { cents: 500 } });
 * } finally {
 *   await log.close();
 * }
 * ```
 */
export function connect(options: ConnectOptions<PemSource>): Stratalog;
/** The same without functions in `tls`. Types such as `Parameters<typeof connect>` see this form. */
export function connect(options: ConnectOptions): Stratalog;
export function connect(options: ConnectOptions<PemSource>): Stratalog {
  checkRuntime();
  const logger = wholeLogger((options as Partial<ConnectOptions> | undefined)?.logger);
  const checked = takeOptions(CONNECT_OPTIONS, options);
  const { tls, now, auth } = checked;
  const addresses = brokerAddresses(checked.brokers, { hasTls: Boolean(tls) });
  const taken = { ...checked, brokers: addresses };
  const security =
    tls === undefined || tls === false
      ? undefined
      : channelSecurity(tls, { clock: machineClock, logger });
  const transport = grpcTransport({
    clock: machineClock,
    timers: machineTimers,
    logger,
    security,
    telemetry: checked.telemetry,
  });
  return new Stratalog(
    {
      clock:
        now === undefined ? machineClock : { ...machineClock, wallMs: now, isSetOnPurpose: true },
      timers: machineTimers,
      backgroundTimers,
      random: machineRandom,
      telemetry: checked.telemetry,
      transport: auth === undefined ? transport : withAuth(transport, auth, taken),
      logger,
    },
    taken,
  );
}

/** A logger may lack the levels that its program does not want to see. */
function wholeLogger(logger: Logger | undefined): Logger {
  if (typeof logger?.warn !== "function") return stderrLogger;
  if (typeof logger.debug === "function" && typeof logger.info === "function") return logger;
  const log =
    (level: "debug" | "info" | "warn" | "error"): Logger["warn"] =>
    (fields, message) =>
      (logger as Partial<Logger>)[level]?.(fields, message);
  const whole: Logger = {
    debug: log("debug"),
    info: log("info"),
    warn: log("warn"),
    error: log("error"),
    child: () => whole,
  };
  return whole;
}

/** Checks the given addresses at once. Those that the cluster names are checked before each call. */
function withAuth(
  transport: TokenTransport,
  auth: ClientAuth,
  { brokers, tls }: ConnectOptions<PemSource>,
): Transport {
  checkAuth(auth);
  const allowsAnyHost = Boolean(tls) || auth.insecure === true;
  const objectionTo = (address: string): string | undefined =>
    allowsAnyHost || isLoopback(hostOf(address))
      ? undefined
      : `authenticating to ${address} would send the token unencrypted: set tls, or auth.insecure`;
  const objection = brokers.map(objectionTo).find(Boolean);
  if (objection !== undefined) {
    const details = { subcode: SUBCODE.unencryptedLogIn };
    throw new CodedError("INVALID_CONFIG", objection, { details });
  }
  const logIn = logInBy(auth, machineClock);
  return authTransport({
    clock: machineClock,
    timers: machineTimers,
    transport,
    logIn,
    objectionTo,
  });
}
