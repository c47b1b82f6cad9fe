import {
  type BrokerId,
  type Clock,
  type GroupNumber,
  type Logger,
  refusalError,
} from "@stratalog/base";
import {
  allGroups,
  type ClusterView,
  type ControllerCommand,
  Machines,
  type MetadataImage,
  planRepairs,
  type RepairPlan,
  type RepairPolicy,
  requestedMove,
  waitingChange,
  wantCommand,
} from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { Controller, RepairRequest, RepairsView } from "@stratalog/services";
import { type BrokerReport, REPAIR_REPORT } from "./broker-report.ts";
import { type HealthRules, HealthWatch, knownBrokers } from "./health-watch.ts";
import type { RepairConfig } from "./repair-config.ts";
import { type RepairInfo, repairsView } from "./repairs-view.ts";
import { purgesOfStranded, upkeepCommands } from "./upkeep.ts";

/** What the controller repairs with. */
export interface RepairTermOptions {
  readonly config: RepairConfig;
  readonly rules: HealthRules;
  readonly view: ClusterView;
  readonly client: Controller;
  readonly calls: Calls;
  readonly clock: Clock;
  readonly logger: Logger;
}

const REPORT_TIMEOUT_MS = 1_500;
const SUBMIT_TIMEOUT_MS = 3_000;
/** Planning takes at most this share of the controller's time, however large the cluster is. */
const PLANNING_SHARE = 0.05;
/** Even an idle cluster gets a new plan this often: free disk space changes without notice. */
const IDLE_PLAN_MS = 60_000;
/** So many rounds in a row that find the cluster idle make it quiet. */
const QUIET_ROUNDS = 10;

/**
 * The repairs during one term of this broker as the controller. A round asks all brokers for their
 * reports, plans, and commits the "wanted" replicas (the target set) of each group that must
 * change. Calls of `round` and `handle` must not overlap.
 */
export class RepairTerm {
  readonly #options: RepairTermOptions;
  readonly #health: HealthWatch;
  #reports: ReadonlyMap<BrokerId, BrokerReport> = new Map();
  /** Changes of the last plan that cannot begin yet. */
  #pending: RepairPlan["pending"] = [];
  /** Since when each group has been changing or in need of a change. */
  #sinceMs: ReadonlyMap<GroupNumber, number> = new Map();
  /**
   * The metadata for which the last plan found nothing to do. Rounds plan only every `IDLE_PLAN_MS`
   * while the metadata is the same and the cluster is calm: every broker answers, and none reports
   * trouble.
   */
  #idleImage: MetadataImage | undefined;
  #plannedImage: MetadataImage | undefined;
  /** An operator asked for a rebalance, which has not finished. */
  #isRebalancing = false;
  #idleRoundCount = 0;
  #planningMs = 0;
  #plannedAtMs = 0;

  constructor(options: RepairTermOptions) {
    this.#options = options;
    this.#health = new HealthWatch(options.rules);
  }

  /** Whether any group changes or needs a change. */
  get isBusy(): boolean {
    return this.#sinceMs.size > 0;
  }

  /** Whether nothing has happened for a while, so that rounds may be rare. */
  get isQuiet(): boolean {
    return this.#idleRoundCount >= QUIET_ROUNDS && this.#idleImage === this.#options.view.image;
  }

  /** The time that should pass between two plans. */
  get pauseMs(): number {
    return this.#planningMs / PLANNING_SHARE;
  }

  get #planAgeMs(): number {
    return this.#options.clock.monotonicMs() - this.#plannedAtMs;
  }

  get info(): RepairInfo {
    const nowMs = this.#options.clock.monotonicMs();
    return {
      image: this.#options.view.image,
      health: this.#health,
      reports: this.#reports,
      pending: this.#pending,
      ageMsOf: (group) => Math.round(nowMs - (this.#sinceMs.get(group) ?? nowMs)),
    };
  }

  async round(): Promise<void> {
    const { view } = this.#options;
    // Sizes add an entry per replica to each report, so they are asked for only when needed.
    let withSizes = this.isBusy;
    await this.#collectReports(withSizes);
    const upkeep = upkeepCommands(view.image, this.#reports, this.#health.disks);
    await this.#submitAll(upkeep.map((command) => this.#submit(command)));
    const isIdle = this.#health.isCalm && this.#idleImage === view.image;
    this.#idleRoundCount = isIdle ? this.#idleRoundCount + 1 : 0;
    if (isIdle && this.#planAgeMs < IDLE_PLAN_MS) return;
    // Without sizes, a plan would not notice that one disk is fuller than another.
    if (!withSizes && this.#health.disks.areSeveral) {
      withSizes = true;
      await this.#collectReports(withSizes);
    }
    const changes = this.#plan();
    const purges = purgesOfStranded(view.image, this.#pending.filter(isBlocked));
    await this.#submitAll(purges.map((command) => this.#submit(command)));
    // A plan made without sizes is not carried out, since it could overfill a disk. Planning has
    // set `isBusy`, so the repeated round asks for the sizes.
    if (withSizes) await this.#submitAll(changes.map((change) => this.#begin(change)));
    else if (changes.length > 0) await this.round();
  }

  /** Does what an operator asks for. Rejects with the reason of a refusal. */
  async handle(request: RepairRequest): Promise<RepairsView> {
    // Operators poll "describe". It reuses a recent plan, as planning a large cluster is costly.
    const isFresh =
      this.#pending.length > 0 &&
      this.#plannedImage === this.#options.view.image &&
      this.#planAgeMs < this.pauseMs;
    if (request.type === "describe" && isFresh) return repairsView(this.info);
    await this.#collectReports(true);
    const { image } = this.#options.view;
    if (request.type === "rebalance" && request.isDryRun) {
      const { changes, pending } = this.#planWith("now");
      const first = changes.map((change) => waitingChange(change, "would begin now"));
      return repairsView({ ...this.info, pending: [...first, ...pending] });
    }
    if (request.type === "repair-now") this.#health.giveUp();
    if (request.type === "rebalance") this.#isRebalancing = true;
    if (request.type === "move" || request.type === "cancel-move") {
      const change = requestedMove(image, this.#health, request);
      if (change !== undefined && "code" in change) throw refusalError(change);
      const isDryRun = request.type === "move" && request.isDryRun === true;
      if (change !== undefined && !isDryRun) {
        await this.#begin(change);
        this.#warnOfSharing(change);
      }
    }
    await this.#submitAll(this.#plan().map((change) => this.#begin(change)));
    return repairsView(this.info);
  }

  async #collectReports(withSizes: boolean): Promise<void> {
    const { view, calls, clock, logger } = this.#options;
    const reports = new Map<BrokerId, BrokerReport>();
    const ask = async (broker: BrokerId): Promise<void> => {
      try {
        reports.set(
          broker,
          await REPAIR_REPORT.ask(calls, broker, { withSizes }, { timeoutMs: REPORT_TIMEOUT_MS }),
        );
      } catch (error) {
        logger.debug({ peer: broker, error }, "a broker sent no report");
      }
    };
    await Promise.all(knownBrokers(view.image).map(ask));
    this.#reports = reports;
    this.#health.update(view.image, reports, clock.monotonicMs());
  }

  /** Plans, notes what waits, and returns the changes to begin. */
  #plan(): RepairPlan["changes"] {
    const { view, config, clock } = this.#options;
    const startMs = clock.monotonicMs();
    const automatic = config.isBalancing ? "steady" : "off";
    const { changes, pending } = this.#planWith(this.#isRebalancing ? "now" : automatic);
    this.#warnOfBlocked(pending);
    this.#pending = pending;
    this.#plannedImage = view.image;
    const changing = allGroups(view.image).filter(({ set }) => set.wanted !== undefined);
    const open = [...changing, ...[...changes, ...pending].map(({ placed }) => placed)];
    this.#sinceMs = new Map(open.map(({ group }) => [group, this.#sinceMs.get(group) ?? startMs]));
    const isDone = changing.length + changes.length === 0 && pending.every(isBlocked);
    if (isDone) this.#isRebalancing = false;
    this.#idleImage = open.length === 0 && this.#health.isCalm ? view.image : undefined;
    this.#plannedAtMs = clock.monotonicMs();
    this.#planningMs = this.#plannedAtMs - startMs;
    return changes;
  }

  #planWith(balancing: RepairPolicy["balancing"]): RepairPlan {
    const { view, config } = this.#options;
    return planRepairs(view.image, this.#health, { movesMax: config.movesMax, balancing });
  }

  /** Warns when changes become blocked, but not again while any stays blocked. */
  #warnOfBlocked(pending: RepairPlan["pending"]): void {
    const first = pending.find(isBlocked);
    if (first === undefined || this.#pending.some(isBlocked)) return;
    const message = `the replicas of ${first.placed.name} cannot be repaired: ${first.detail}`;
    this.#options.logger.warn({ blockedCount: pending.filter(isBlocked).length }, message);
  }

  /** An operator may put replicas on one machine, but Kafka's protocol cannot carry a warning. */
  #warnOfSharing({ placed: { name }, brokers }: RepairPlan["changes"][number]): void {
    const { view, logger } = this.#options;
    const machine = new Machines(view.image).needlesslyShared(brokers);
    if (machine === undefined) return;
    logger.warn({ name, brokers }, `${name} gets several replicas on machine ${machine}`);
  }

  async #begin(change: RepairPlan["changes"][number]): Promise<void> {
    await this.#submit(wantCommand(change));
    const { placed, brokers, reason } = change;
    const { group, name } = placed;
    const message = `replicas of ${name} are wanted on ${brokers.join(", ")}: ${reason}`;
    this.#options.logger.info({ group, name, step: "wanted", brokers, reason }, message);
  }

  async #submit(command: ControllerCommand): Promise<void> {
    await this.#options.client.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS });
  }

  /** Waits for submitted commands. A failure is only logged, since the next round tries again. */
  async #submitAll(submitted: readonly Promise<void>[]): Promise<void> {
    for (const result of await Promise.allSettled(submitted)) {
      if (result.status === "fulfilled") continue;
      this.#options.logger.debug({ error: result.reason }, "a command for a repair failed");
    }
  }
}

function isBlocked({ state }: { readonly state: string }): boolean {
  return state === "blocked";
}
