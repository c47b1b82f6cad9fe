import {
  afterPeriod,
  type BrokerId,
  type GroupNumber,
  type Logger,
  type Timer,
} from "@stratalog/base";
import type { RunningReplica } from "../hosting/hosting.ts";
import { nameOf } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import type { AskLocalRanges } from "./local-ranges.ts";

const ROUND_MS = 1_000;
const DELETE_TIMEOUT_MS = 5_000;

export interface ReuploadLeadersOptions {
  readonly replicas: Pick<ReplicaRegistry, "running" | "runningReplica">;
  readonly askRanges: AskLocalRanges;
  /** Hands a group to one of these brokers, if one is ready to lead it. */
  handTo(group: GroupNumber, brokers: readonly BrokerId[]): Promise<unknown>;
  readonly logger: Logger;
}

/**
 * Finds the leaders that can fill a new store. Each replica has trimmed its log on its own, so a
 * leader may lack records that a follower still has. That follower then takes over. Records are
 * given up only when every replica has answered that it lacks them.
 */
export class ReuploadLeaders {
  readonly #local: LocalBroker;
  readonly #options: ReuploadLeadersOptions;
  #timer: Timer | undefined;
  #isBusy = false;

  constructor(local: LocalBroker, options: ReuploadLeadersOptions) {
    this.#local = local;
    this.#options = options;
  }

  start(): void {
    this.#timer = afterPeriod(this.#local.steadyTime.timers, ROUND_MS, () => {
      this.start();
      if (this.#isBusy || this.#local.view.image.archive === undefined) return;
      this.#isBusy = true;
      void this.#round().finally(() => (this.#isBusy = false));
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Never rejects: the next round repeats what fails, and the partition's status shows the wait. */
  async #round(): Promise<void> {
    const { replicas, askRanges } = this.#options;
    const lacking = [...replicas.running()].filter(leadsWithoutRecords);
    const groups = lacking.map(({ group }) => group.group);
    const ask = async (broker: BrokerId) =>
      [broker, await askRanges(broker, groups).catch(() => undefined)] as const;
    const answers = new Map(await Promise.all([...new Set(lacking.flatMap(holdersOf))].map(ask)));
    await Promise.allSettled(
      groups.map((group) =>
        this.#resolve(group, (broker) => answers.get(broker)?.get(group)?.localStartOffset),
      ),
    );
  }

  async #resolve(
    group: GroupNumber,
    startAt: (broker: BrokerId) => number | undefined,
  ): Promise<void> {
    const running = this.#options.replicas.runningReplica(group);
    const ownStart = startAt(this.#local.brokerId);
    if (running === undefined || ownStart === undefined || !leadsWithoutRecords(running)) return;
    const holders = holdersOf(running);
    const longer = holders.filter((broker) => (startAt(broker) ?? Infinity) < ownStart);
    if (longer.length > 0) await this.#options.handTo(group, longer);
    else if (holders.every((broker) => startAt(broker) !== undefined))
      await this.#giveUp(running, ownStart);
  }

  async #giveUp({ wanted, replica }: RunningReplica, before: number): Promise<void> {
    const firstOffset = replica.service?.describe().logStartOffset;
    await replica.service?.deleteRecords({ before, timeoutMs: DELETE_TIMEOUT_MS });
    this.#options.logger.warn(
      { partition: nameOf(wanted), firstOffset, lastOffset: before - 1 },
      "records were lost with the object store: the partition now begins after them",
    );
  }
}

function leadsWithoutRecords({ group, replica }: RunningReplica): boolean {
  return group.isLeaderReady && replica.archive?.reupload === "lacks-records";
}

function holdersOf({ wanted }: RunningReplica): readonly BrokerId[] {
  return wanted.partition.replicas.map(({ brokerId }) => brokerId);
}
