import { type Clock, type CodedError, SUBCODE } from "@stratalog/base";

/** By default, a client that never reached a broker gives up after this time. */
const FIRST_CONTACT_MS = 5_000;

/** Decides how long calls wait while a client has not found its cluster. */
export class FirstContact {
  readonly clock: Clock;
  readonly #waits: boolean;
  readonly #createdMs: number;
  #wasReached = false;
  #upSinceMs: number | undefined;

  /** `waits` says whether calls have their whole timeout before any broker was reached. */
  constructor(clock: Clock, waits: boolean) {
    this.clock = clock;
    this.#waits = waits;
    this.#createdMs = clock.monotonicMs();
  }

  /** Whether any broker has responded, if only to say that it is not ready. */
  get wasReached(): boolean {
    return this.#wasReached;
  }

  noteReached(): void {
    this.#wasReached = true;
  }

  /** Notes that a broker has served a call, so the cluster has formed. */
  noteUp(): void {
    this.#upSinceMs ??= this.clock.monotonicMs();
  }

  /** Whether a call with this failure has its whole timeout. No wait makes a certificate trusted. */
  isPatient(failure: CodedError | undefined): boolean {
    const isUntrusted = failure?.details["subcode"] === SUBCODE.untrustedCertificate;
    return this.#wasReached || (this.#waits && !isUntrusted);
  }

  /** The part of its timeout that a call with this failure may use. */
  limitMs(timeoutMs: number, failure: CodedError | undefined): number {
    return this.isPatient(failure) ? timeoutMs : Math.min(timeoutMs, FIRST_CONTACT_MS);
  }

  /** What is left of a client's start-up. Only a client that waits for its cluster has one. */
  startUpLeftMs(timeoutMs: number): number {
    return this.#waits ? this.#createdMs + timeoutMs - this.clock.monotonicMs() : 0;
  }

  /**
   * Returns a function for the time left to wait for a new topic or queue. The wait for the cluster
   * does not count, because the program that creates them has been waiting too.
   */
  timeLeft(timeoutMs: number): () => number {
    const startMs = this.clock.monotonicMs();
    return () =>
      Math.max(startMs, this.#upSinceMs ?? startMs) + timeoutMs - this.clock.monotonicMs();
  }
}
