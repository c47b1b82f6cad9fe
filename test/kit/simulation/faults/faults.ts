import { must } from "@stratalog/simulator";
import type { ClientNetwork } from "../runner/client-network.ts";
import type { ClientSlot } from "../runner/client-slot.ts";
import type { Step, World } from "../runner/world.ts";
import { DataLoss } from "./data-loss.ts";
import type { RotKind } from "./disk-rot.ts";
import { Disks } from "./disks.ts";
import { type Fault, type FaultName, FAULTS, type FaultTools } from "./fault-list.ts";
import { Outages } from "./outages.ts";
import { RolledBackDisk } from "./rolled-back-disk.ts";

/** The faults of one run. */
export interface FaultPlan {
  readonly faults: readonly FaultName[];
  /** The steps at which they strike. Without any, they strike at random times. */
  readonly steps?: readonly string[];
  /** The longest pause between two of them. Default: 600. */
  readonly pauseMsMax?: number;
  readonly skewsMs?: readonly number[];
  /** Default: all kinds. */
  readonly damage?: readonly RotKind[];
}

/** A short delay reaches the proposals and commits between two steps. */
const DELAY_MS_MAX = 12;
/** Time after which any step will do, since the drawn one has not come. */
const AIM_MS = 400;

/** Decides when a fault strikes, which one, and whom. */
export class Faults implements FaultTools {
  readonly world: World;
  readonly network: ClientNetwork;
  readonly outages: Outages;
  readonly disks: Disks;
  readonly loss: DataLoss;
  readonly rollback: RolledBackDisk;
  readonly skewsMs: readonly number[];
  readonly #clients: readonly ClientSlot[];
  readonly #names: readonly FaultName[];
  readonly #steps: readonly string[];
  readonly #pauseMsMax: number;
  #aim: { readonly step: string; readonly untilMs: number } | undefined;

  constructor(
    world: World,
    network: ClientNetwork,
    clients: readonly ClientSlot[],
    plan: FaultPlan,
  ) {
    this.world = world;
    this.network = network;
    this.outages = new Outages(world, network);
    this.disks = new Disks(world, this.outages, () => !this.rollback.isPreparing);
    this.loss = new DataLoss(world, plan.damage);
    this.rollback = new RolledBackDisk(world, this.outages, this.loss);
    this.skewsMs = plan.skewsMs ?? [];
    this.#clients = clients;
    this.#names = plan.faults;
    this.#steps = plan.steps ?? [];
    this.#pauseMsMax = plan.pauseMsMax ?? 600;
    world.onStep((step) => {
      const aim = this.#aim;
      if (aim === undefined || !this.#steps.includes(step.name)) return;
      if (step.name === aim.step || world.nowMs > aim.untilMs) this.#strikeAt(step);
    });
  }

  drawNext(): void {
    const { dice, kernel } = this.world;
    if (this.#names.length === 0) return;
    kernel.schedule(dice.below(this.#pauseMsMax), () => {
      if (this.#steps.length === 0) this.#strikeAt({ name: "any time", brokers: [] });
      else this.#aim = { step: dice.pick(this.#steps), untilMs: this.world.nowMs + AIM_MS };
    });
  }

  /** Strikes now. A workload does so itself at moments that the drawn faults rarely hit. */
  strike(name: FaultName, broker = this.#anyBroker(), client?: ClientSlot): void {
    if (this.rollback.isPreparing) return;
    const fault: Fault = FAULTS[name];
    this.world.cluster.note(`fault: ${name} (broker ${broker}, ${client?.name ?? "no client"})`);
    this.world.coverage.add(`fault ${name}`);
    fault(this, broker, client);
  }

  /** Does what an operator does after the faults, and says what has not healed yet. */
  heal(): readonly string[] {
    const { machines, serving } = this.world.cluster;
    this.checkLosses();
    const missing = machines.filter((machine) => !serving.includes(machine));
    return missing.length > 0
      ? missing.map(({ id }) => `broker ${id} is not ready`)
      : this.loss.heal();
  }

  /** Throws if a broker has given up a replica that it should have repaired. */
  checkLosses(): void {
    const { losses } = this.world.cluster;
    // No replica can lend deleted records, so replacing one is the intended repair for those.
    const needless = losses.filter((reason) => !reason.includes("damage among deleted records"));
    must(needless.length === 0, needless.join());
  }

  #strikeAt({ name, brokers, client }: Step): void {
    const { coverage, dice, kernel } = this.world;
    const clients = this.#clients;
    this.#aim = undefined;
    kernel.schedule(dice.below(DELAY_MS_MAX * 10) / 10, () => {
      if (!this.world.isStormy) return;
      const broker = brokers.length === 0 || dice.oneIn(4) ? this.#anyBroker() : dice.pick(brokers);
      const anyClient = clients.length === 0 ? undefined : dice.pick(clients);
      coverage.add(`fault at ${name}`);
      this.strike(
        dice.pick(this.#names),
        broker,
        clients.find((one) => one.name === client) ?? anyClient,
      );
      this.drawNext();
    });
  }

  #anyBroker(): number {
    return this.world.dice.pick(this.world.cluster.machines).id;
  }
}
