import {
  brokerId,
  type BrokerId,
  type Clock,
  CodedError,
  type ErrorCode,
  type Logger,
  present,
  sleep,
  type Timers,
} from "@stratalog/base";
import type { ClusterView, ControllerCommand } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import { CONTROLLER_HEARTBEAT, type Heartbeat, HEARTBEAT_RELAY } from "./broker-sessions.ts";

/** Registration of a broker with the controller. */
export type RegistrationFields = Omit<
  Extract<ControllerCommand, { readonly type: "register-broker" }>,
  "type"
>;

export interface BrokerRegistrationOptions {
  readonly client: Controller;
  readonly view: ClusterView;
  readonly voters: () => readonly BrokerId[];
  readonly calls: Calls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly heartbeatIntervalMs: number;
}

const REGISTER_TIMEOUT_MS = 5_000;
const RETRY_MS = 250;
const STOP_TIMEOUT_MS = 1_000;
/** Errors that a retry cannot fix. */
const FINAL: ReadonlySet<ErrorCode> = new Set([
  "INVALID_CONFIG",
  "CLUSTER_ID_MISMATCH",
  "INVALID_REQUEST",
  "UNSUPPORTED_VERSION",
]);

/** The broker that was asked did not answer. */
const SILENT: ReadonlySet<ErrorCode> = new Set(["BROKER_NOT_AVAILABLE", "REQUEST_TIMED_OUT"]);

/** Registers this broker and keeps its session with the current controller. */
export class BrokerRegistrar {
  /** When a heartbeat last showed that this broker has the controller's access state. Monotonic. */
  accessConfirmedMs: number | undefined;
  readonly #options: BrokerRegistrationOptions;
  #fields: RegistrationFields | undefined;
  #brokerEpoch = 0;
  /** Best guess at the current controller; the next heartbeat goes to it. */
  #controller: BrokerId;
  /** The broker that last failed to answer a heartbeat. */
  #silent: BrokerId | undefined;
  /** The controller does not answer this broker, so `#controller` is a voter that relays. */
  #isRelayed = false;
  #isRunning = false;
  /** Rejects a pending `#waitForView`. */
  #cancelWait: (() => void) | undefined;

  constructor(options: BrokerRegistrationOptions) {
    this.#options = options;
    this.#controller = present(options.voters()[0], "a controller voter");
  }

  /**
   * Resolves once this broker is registered and its own view contains the registration; retries
   * without limit. Rejects when the controller refuses for good, as for another directory or
   * cluster. Heartbeats continue from then on.
   */
  async register(fields: RegistrationFields): Promise<void> {
    this.#fields = fields;
    this.#isRunning = true;
    await this.#registerUntilKnown(fields);
    // Runs until `stop` and handles its own failures.
    void this.#sendHeartbeats();
  }

  /**
   * Announces that this broker stops, so that clients are sent elsewhere. Best effort and bounded.
   */
  async announceStop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    try {
      await this.#heartbeat({ isStopping: true, timeoutMs: STOP_TIMEOUT_MS });
    } catch (error) {
      this.#options.logger.debug({ error }, "the stop could not be announced to the controller");
    }
  }

  stop(): void {
    this.#isRunning = false;
    this.#cancelWait?.();
  }

  async #registerUntilKnown(fields: RegistrationFields): Promise<void> {
    const { client, timers, logger } = this.#options;
    while (this.#isRunning) {
      try {
        const command = { type: "register-broker", ...fields } as const;
        const { brokerEpoch } = await client.submit(command, { timeoutMs: REGISTER_TIMEOUT_MS });
        this.#brokerEpoch = brokerEpoch;
        await this.#known(fields.brokerId, brokerEpoch);
        return;
      } catch (error) {
        const failure = CodedError.from(error);
        if (FINAL.has(failure.code)) throw failure;
        logger.debug({ error: failure }, "not registered yet");
      }
      await sleep(timers, RETRY_MS);
    }
    throw stopping();
  }

  /**
   * Waits until this broker's own view contains the registration, and so has caught up with the
   * metadata.
   */
  #known(id: BrokerId, brokerEpoch: number): Promise<void> {
    const { view } = this.#options;
    const isKnown = (): boolean => {
      const registration = view.image.brokers.get(id);
      return registration !== undefined && registration.brokerEpoch >= brokerEpoch;
    };
    if (isKnown()) return Promise.resolve();
    // The answer came after `stop`: the view no longer changes, so the wait would not end.
    if (!this.#isRunning) return Promise.reject(stopping());
    const known = Promise.withResolvers<void>();
    const stopWatching = view.onChange(() => {
      if (isKnown()) known.resolve();
    });
    this.#cancelWait = () => known.reject(stopping());
    return known.promise.finally(() => {
      stopWatching();
      this.#cancelWait = undefined;
    });
  }

  async #sendHeartbeats(): Promise<void> {
    const { timers, heartbeatIntervalMs, logger } = this.#options;
    while (this.#isRunning) {
      let pauseMs = heartbeatIntervalMs;
      try {
        const status = await this.#heartbeat({ isStopping: false, timeoutMs: heartbeatIntervalMs });
        if (status === "stale" && this.#isRunning) {
          await this.#registerUntilKnown(present(this.#fields, "registration"));
          pauseMs = 0;
        }
      } catch (error) {
        logger.debug({ error }, "no heartbeat");
        pauseMs = Math.min(RETRY_MS, heartbeatIntervalMs);
      }
      if (this.#isRunning) await sleep(timers, pauseMs);
    }
  }

  /** Sends one heartbeat. "stale": the controller no longer has this registration. */
  async #heartbeat(options: {
    readonly isStopping: boolean;
    readonly timeoutMs: number;
  }): Promise<"ok" | "stale"> {
    const { calls, view, clock } = this.#options;
    const voters = this.#options.voters();
    const { isStopping, timeoutMs } = options;
    const { brokerId: id } = present(this.#fields, "registration");
    const heartbeat: Heartbeat = { brokerId: id, brokerEpoch: this.#brokerEpoch, isStopping };
    // Any voter can be asked first: a hint in its error, or the next voter in turn, leads to the
    // controller.
    for (let attempt = 0; ; attempt++) {
      try {
        const call = this.#isRelayed ? HEARTBEAT_RELAY : CONTROLLER_HEARTBEAT;
        const answer = await call.ask(calls, this.#controller, heartbeat, { timeoutMs });
        this.#silent = undefined;
        const { status, accessRevision = 0 } = answer;
        if (view.image.access.revision >= accessRevision)
          this.accessConfirmedMs = clock.monotonicMs();
        return status;
      } catch (error) {
        const failure = CodedError.from(error);
        this.#chooseNextTarget(voters, failure);
        // A stop does not wait for each voter in turn.
        const isTooLate = isStopping && failure.code === "REQUEST_TIMED_OUT";
        if (isTooLate || attempt >= voters.length) throw failure;
      }
    }
  }

  #chooseNextTarget(voters: readonly BrokerId[], failure: CodedError): void {
    const hint = failure.details["leaderId"];
    // The voter that was asked follows a controller which this broker cannot reach.
    this.#isRelayed = !this.#isRelayed && hint !== undefined && hint === this.#silent;
    if (this.#isRelayed) return;
    if (SILENT.has(failure.code)) this.#silent = this.#controller;
    this.#controller = nextController(this.#controller, voters, failure);
  }
}

function stopping(): CodedError {
  return new CodedError("CLOSED", "the broker stops before it is registered");
}

function nextController(
  current: BrokerId,
  voters: readonly BrokerId[],
  error: CodedError,
): BrokerId {
  const hint = error.details["leaderId"];
  if (typeof hint === "number" && hint !== current) return brokerId(hint);
  return present(voters[(voters.indexOf(current) + 1) % voters.length], "a controller voter");
}
