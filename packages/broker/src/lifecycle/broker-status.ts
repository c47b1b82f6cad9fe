import type { BrokerHealth } from "../http/broker-pages.ts";

/** Phase of a broker between start and stop. */
export type BrokerPhase =
  "starting" | "forming" | "migrating" | "registering" | "running" | "stopping";

const UNREADY_REASONS: Readonly<Record<Exclude<BrokerPhase, "running">, string>> = {
  starting: "the logs are being recovered",
  forming: "the cluster has not formed yet: for that all seeds must be reachable",
  migrating:
    "the broker waits for the controller, which migrates the data of earlier releases: most of " +
    "its voters must run this release",
  registering: "the broker is not registered with the controller yet",
  stopping: "the broker is stopping",
};

/** Health and readiness of the broker, as probes see them. */
export class BrokerStatus implements BrokerHealth {
  #phase: BrokerPhase = "starting";
  #fatalReason: string | undefined;
  #moreReasons: () => readonly string[] = () => [];
  #refusals: () => readonly string[] = () => [];
  #catchUp: () => readonly string[] = () => [];
  #isMember: () => boolean = () => true;

  /** Changes the phase. "stopping" is final. */
  enter(phase: BrokerPhase): void {
    if (this.#phase !== "stopping") this.#phase = phase;
  }

  /** Sets the source of further reasons, besides the phase, why the broker is not ready. */
  watch(moreReasons: () => readonly string[]): void {
    this.#moreReasons = moreReasons;
  }

  /**
   * Sets the source of the reasons why this broker is kept out of a cluster. Until it has
   * registered, these are reported instead of the phase, because they are why it is stuck there.
   */
  watchRefusals(refusals: () => readonly string[]): void {
    this.#refusals = refusals;
  }

  /** Sets the source of the reasons why a ready broker has not caught up. */
  watchCatchUp(catchUp: () => readonly string[]): void {
    this.#catchUp = catchUp;
  }

  /** Sets the source of `isMember`. Until then the directory is not known to be empty. */
  watchMembership(isMember: () => boolean): void {
    this.#isMember = isMember;
  }

  isMember(): boolean {
    return this.#isMember();
  }

  /** Records the first fatal error, which stays. */
  fail(reason: string): void {
    this.#fatalReason ??= reason;
  }

  fatalReason(): string | undefined {
    return this.#fatalReason;
  }

  unreadyReasons(): readonly string[] {
    if (this.#fatalReason !== undefined) return [this.#fatalReason];
    if (this.#phase === "running") return this.#moreReasons();
    const isWaiting = this.#phase !== "starting" && this.#phase !== "stopping";
    const refusals = isWaiting ? this.#refusals() : [];
    if (refusals.length > 0) return refusals;
    return [UNREADY_REASONS[this.#phase], ...this.#moreReasons()];
  }

  catchUpReasons(): readonly string[] {
    const unready = this.unreadyReasons();
    // Only a ready broker has opened all of its replicas.
    return unready.length > 0 ? unready : this.#catchUp();
  }
}
