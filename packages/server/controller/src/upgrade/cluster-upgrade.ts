import {
  type BrokerId,
  type Clock,
  CodedError,
  type Logger,
  sleep,
  type Timers,
} from "@stratalog/base";
import type {
  BrokerSupport,
  ClusterView,
  MetadataImage,
  UpgradeReadiness,
} from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type {
  ClusterUpgrade,
  Controller,
  UpgradeChange,
  UpgradeCommand,
  UpgradeView,
} from "@stratalog/services";
import type { KnownBuilds } from "./known-builds.ts";
import { exchangeNotes, type VoterNotes } from "./voter-notes.ts";

/** How often `raise` checks whether this broker's metadata shows the new level. */
const VIEW_MS = 20;

export interface BrokerUpgradeOptions {
  readonly view: ClusterView;
  readonly client: Controller;
  readonly calls: Calls;
  /** Voters of the controller. */
  readonly voters: () => readonly BrokerId[];
  readonly builds: KnownBuilds;
  /** Dates an operator's decisions, and the time at which the level will rise. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Shows, holds or finishes the rise of the cluster's feature level, from any broker. The level
 * decides which formats brokers may store and send. It rises by itself after a waiting time that
 * begins once every broker supports the next level. An operator can "hold" the rise, or "finish" it
 * at once.
 *
 * The hold and the start of the waiting time must survive a change of the controller, so each of
 * its voters stores them in a note of its own (`UpgradeNote`).
 */
export class BrokerUpgrade implements ClusterUpgrade {
  readonly #options: BrokerUpgradeOptions;

  constructor(options: BrokerUpgradeOptions) {
    this.#options = options;
  }

  /** Whether some broker supports the next level, and no broker is known to lack support. */
  get isPossible(): boolean {
    const readiness = this.#options.builds.readiness();
    return readiness.state !== "blocked" && !isLatest(readiness);
  }

  async describe(): Promise<UpgradeView> {
    return this.#viewOf(await exchangeNotes(this.#options));
  }

  async change(action: UpgradeCommand, options: UpgradeChange): Promise<UpgradeView> {
    if (action === "finish") {
      const readiness = this.#options.builds.readiness();
      // Checked before the first step, so that a refusal leaves the way back open.
      if (!isLatest(readiness)) this.#checkSupport(highestLevel(readiness), options);
      while (!isLatest(this.#options.builds.readiness())) await this.raise(options);
      return this.describe();
    }
    if ((options.without ?? []).length > 0) {
      throw new CodedError("INVALID_REQUEST", 'only "finish" can leave out a broker');
    }
    const known = await exchangeNotes(this.#options);
    // The latest decision wins, so this one must be dated after the last even if clocks differ.
    const decidedMs = Math.max(this.#options.clock.wallMs(), (known.hold?.decidedMs ?? 0) + 1);
    const level = this.#options.view.image.featureLevel + 1;
    const notes = await exchangeNotes(this.#options, {
      level,
      isHeld: action === "hold",
      decidedMs,
    });
    if (notes.answeredCount > 0) return this.#viewOf(notes);
    throw new CodedError(
      "BROKER_NOT_AVAILABLE",
      `none of the brokers ${this.#options.voters().join(", ")}, which vote on the ` +
        "controller, answers to store this request: start one of them first",
    );
  }

  /**
   * Raises the level by one, and waits until this broker sees it. Rejects with UNSUPPORTED_VERSION
   * while a broker does not support it.
   */
  async raise(change: UpgradeChange): Promise<void> {
    const { timeoutMs, without = [] } = change;
    const { client, view, timers } = this.#options;
    const { nextLevel: level, brokers, incarnations } = this.#options.builds.readiness();
    const ready = [...incarnations, ...without.flatMap((id) => this.#lostStart(id, brokers))];
    this.#checkSupport(level, change);
    await client.submit({ type: "raise-feature-level", level, ready }, { timeoutMs });
    for (let waitedMs = 0; view.image.featureLevel < level; waitedMs += VIEW_MS) {
      if (waitedMs >= timeoutMs) {
        const message = `the level is ${level} now, but this broker does not see it yet; ask again`;
        throw new CodedError("REQUEST_TIMED_OUT", message);
      }
      await sleep(timers, VIEW_MS);
    }
  }

  /** Throws UNSUPPORTED_VERSION unless every broker supports a level or is declared lost. */
  #checkSupport(level: number, { without = [] }: UpgradeChange): void {
    const { builds, view } = this.#options;
    const { brokers } = builds.readiness();
    const reasons = brokers
      .filter(({ brokerId }) => !without.includes(brokerId))
      .flatMap((broker) => whyNot(broker, level, view.image) ?? []);
    if (reasons.length === 0) return;
    const message = `the feature level cannot rise to ${level}: ${reasons.join("; ")}`;
    throw new CodedError("UNSUPPORTED_VERSION", message);
  }

  /**
   * The last incarnation (id of a process start) of a broker that the operator declares lost, to be
   * counted as ready. If the broker registers again meanwhile, the controller refuses the rise.
   */
  #lostStart(id: number, brokers: readonly BrokerSupport[]): readonly string[] {
    const broker = brokers.find(({ brokerId }) => brokerId === id);
    if (broker === undefined) throw new CodedError("UNKNOWN_BROKER", `there is no broker ${id}`);
    const registration = this.#options.view.image.brokers.get(broker.brokerId);
    if (registration === undefined) return [];
    if (registration.isFenced) return [registration.incarnation];
    throw new CodedError(
      "INVALID_REQUEST",
      `broker ${id} is running; stop it, and wait until it is fenced`,
    );
  }

  #viewOf({ hold, leftMs, silent }: VoterNotes): UpgradeView {
    const { view, clock } = this.#options;
    const { nextLevel, state, brokers } = this.#options.builds.readiness();
    const isHeld = hold?.isHeld === true && hold.level === nextLevel;
    const isReady = state === "ready";
    const isDecided = isReady && !isHeld && silent.length === 0;
    return {
      featureLevel: view.image.featureLevel,
      brokers,
      isHeld,
      risesAtMs: isDecided && leftMs !== undefined ? clock.wallMs() + leftMs : undefined,
      silentVoters: isReady ? silent : [],
    };
  }
}

/** Whether no broker supports a higher level. */
function isLatest(readiness: UpgradeReadiness): boolean {
  return highestLevel(readiness) < readiness.nextLevel;
}

/** The highest level that any broker supports. */
function highestLevel({ brokers }: UpgradeReadiness): number {
  return Math.max(0, ...brokers.map(({ featureLevels }) => featureLevels?.max ?? 0));
}

/** Why a broker keeps the cluster from a level; undefined when it does not. */
function whyNot(
  { brokerId: id, featureLevels }: BrokerSupport,
  level: number,
  image: MetadataImage,
): string | undefined {
  if (featureLevels !== undefined && featureLevels.max >= level) return undefined;
  const why =
    featureLevels === undefined
      ? `broker ${id} has not yet reported what its release supports: start it`
      : `broker ${id} runs a release that knows level ${featureLevels.max}: start the new one on it`;
  const isRunning = image.brokers.get(id)?.isFenced === false;
  return isRunning ? why : `${why}, or add --without ${id} if it is lost`;
}
