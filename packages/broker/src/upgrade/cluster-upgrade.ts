import {
  type BrokerId,
  type Clock,
  CodedError,
  type Logger,
  sleep,
  type Timers,
} from "@stratalog/base";
import type { UpgradeReadiness } from "@stratalog/metadata";
import type { ClusterUpgrade, UpgradeCommand, UpgradeView } from "@stratalog/services";
import type { ControllerClient } from "../controller/controller-client.ts";
import type { ClusterView } from "../controller/metadata-view.ts";
import type { Calls } from "../controller/peer-calls.ts";
import type { KnownBuilds } from "./known-builds.ts";
import { exchangeNotes, type VoterNotes } from "./voter-notes.ts";

/** Interval at which the view is compared with a level that was raised. */
const VIEW_MS = 20;

export interface BrokerUpgradeOptions {
  readonly view: ClusterView;
  readonly client: ControllerClient;
  readonly calls: Calls;
  /** Voters of the controller. */
  readonly voters: () => readonly BrokerId[];
  readonly builds: KnownBuilds;
  /** Time of the broker's state. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * The rise of the cluster's feature level, as any broker can show and direct it. What must outlast
 * a controller is in the notes of its voters. Created by `openUpgrade`.
 */
export class BrokerUpgrade implements ClusterUpgrade {
  readonly #options: BrokerUpgradeOptions;

  constructor(options: BrokerUpgradeOptions) {
    this.#options = options;
  }

  /** Whether a broker supports a higher level, and none is known not to. */
  get isPossible(): boolean {
    const readiness = this.#options.builds.readiness();
    return readiness.state !== "blocked" && !isLatest(readiness);
  }

  async describe(): Promise<UpgradeView> {
    return this.#viewOf(await exchangeNotes(this.#options));
  }

  async change(
    action: UpgradeCommand,
    options: { readonly timeoutMs: number },
  ): Promise<UpgradeView> {
    if (action === "finish") {
      while (!isLatest(this.#options.builds.readiness())) await this.raise(options);
      return this.describe();
    }
    const known = await exchangeNotes(this.#options);
    const decidedMs = Math.max(this.#options.clock.wallMs(), (known.hold?.decidedMs ?? 0) + 1);
    const level = this.#options.view.image.featureLevel + 1;
    const notes = await exchangeNotes(this.#options, {
      level,
      isHeld: action === "hold",
      decidedMs,
    });
    if (notes.answeredCount > 0) return this.#viewOf(notes);
    throw new CodedError(
      "UNSUPPORTED_VERSION",
      `none of the brokers ${this.#options.voters().join(", ")}, which vote on the controller, can ` +
        "remember this: start the new release on one of them first",
    );
  }

  /**
   * Raises the level by one, and waits until this broker sees it. Rejects with UNSUPPORTED_VERSION
   * while a broker does not support it.
   */
  async raise({ timeoutMs }: { readonly timeoutMs: number }): Promise<void> {
    const { client, view, timers } = this.#options;
    const readiness = this.#options.builds.readiness();
    if (readiness.state !== "ready") {
      throw new CodedError("UNSUPPORTED_VERSION", whyNot(readiness));
    }
    const { nextLevel: level, incarnations: ready } = readiness;
    await client.submit({ type: "raise-feature-level", level, ready }, { timeoutMs });
    for (let waitedMs = 0; view.image.featureLevel < level; waitedMs += VIEW_MS) {
      if (waitedMs >= timeoutMs) {
        const message = `the level is ${level} now, but this broker does not see it yet; ask again`;
        throw new CodedError("REQUEST_TIMED_OUT", message);
      }
      await sleep(timers, VIEW_MS);
    }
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
function isLatest({ brokers, nextLevel }: UpgradeReadiness): boolean {
  return !brokers.some(({ featureLevels }) => (featureLevels?.max ?? 0) >= nextLevel);
}

function whyNot({ brokers, nextLevel }: UpgradeReadiness): string {
  const reasons = brokers.flatMap(({ brokerId, featureLevels }) => {
    if (featureLevels === undefined) {
      return [`broker ${brokerId} has not told yet what its release supports: start it`];
    }
    if (featureLevels.max >= nextLevel) return [];
    const { max } = featureLevels;
    return [`broker ${brokerId} runs a release that knows level ${max}: start the new one on it`];
  });
  return `the feature level cannot rise to ${nextLevel}: ${reasons.join("; ")}`;
}
