import { CodedError } from "@stratalog/base";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { must } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import type { SimulatedMachine } from "../simulated-machine.ts";
import type { ClientNetwork } from "../runner/client-network.ts";
import type { ClientSlot } from "../runner/client-slot.ts";
import { RESERVE_BYTES, type Step, type World } from "../runner/world.ts";

/** The steps at which a fault may strike. A short delay reaches the proposals and commits between. */
const STEPS = [
  ...["initTransactions", "addToTransaction", "batch", "commitTransactionOffsets", "endTransaction"]
    .concat("transaction.announce", "transaction.state", "transaction.settle")
    .flatMap((name) => [name, `${name} answered`]),
  "round of compaction",
  "copy adopted",
];
const OF_TRANSACTIONS = new Set(["second instance", "abort by an operator", "deleted records"]);
const DELAY_MS_MAX = 12;
/** Time after which any step will do, since the drawn one has not come. */
const AIM_MS = 400;
const PAUSE_MS_MAX = 600;
const OUTAGE_MS_MAX = 1_500;

type Strike = (broker: SimulatedMachine, client: ClientSlot) => void;

/** What another level has in place of the steps and faults of transactions. */
interface OwnFaults {
  readonly steps: readonly string[];
  readonly strikes?: Readonly<Record<string, Strike>>;
}

/** Strikes brokers and clients, each time at a step of the protocol that the seed has drawn. */
export class Faults {
  readonly #world: World;
  readonly #network: ClientNetwork;
  readonly #clients: readonly ClientSlot[];
  readonly #own: OwnFaults | undefined;
  readonly #steps: readonly string[];
  /** Ends of the faults that last. */
  readonly #cures = new Set<() => void>();
  /** Brokers whose disk has been full, which may end their process. */
  readonly #filled = new Set<number>();
  #aim: { readonly step: string; readonly untilMs: number } | undefined;

  readonly #strikes = {
    death: (broker) => this.crash(broker.id),
    "power cut of all": () => this.#world.cluster.machines.forEach(({ id }) => this.crash(id)),
    isolation: ({ id }) => this.#cut(id, this.#others(id)),
    "cut link": ({ id }) => this.#cut(id, [this.#world.dice.pick(this.#others(id))]),
    pause: ({ node }) => {
      node.pause();
      this.#last(() => node.resume());
    },
    transfer: ({ id: broker }) =>
      this.#operate(({ drains }) => drains.change({ broker, durationMs: 300 }, CALL), broker),
    "full disk": ({ id }) => this.#fill(id),
    "second instance": (_, client) => client.start(),
    "death of a client": (_, client) => client.kill(),
    "pause of a client": (_, client) => client.pause(this.#world.dice.below(2 * OUTAGE_MS_MAX)),
    "abort by an operator": ({ id }, { name }) =>
      this.#operate(({ transactions }) => transactions.abort(name, CALL), id),
    "deleted topic": () => this.#deleteTopic(),
    "deleted records": () => this.#deleteRecords(),
    move: () => this.#move(),
  } satisfies Record<string, Strike>;

  constructor(
    world: World,
    network: ClientNetwork,
    clients: readonly ClientSlot[],
    own?: OwnFaults,
  ) {
    this.#world = world;
    this.#network = network;
    this.#clients = clients;
    this.#own = own;
    this.#steps = own?.steps ?? STEPS;
    world.onStep((step) => {
      const aim = this.#aim;
      if (aim === undefined || !this.#steps.includes(step.name)) return;
      if (step.name === aim.step || world.nowMs > aim.untilMs) this.#strikeAt(step);
    });
  }

  /** Draws the next fault. */
  aim(): void {
    const { dice, kernel } = this.#world;
    kernel.schedule(dice.below(PAUSE_MS_MAX), () => {
      this.#aim = { step: dice.pick(this.#steps), untilMs: this.#world.nowMs + AIM_MS };
    });
  }

  /** Ends the faults that last. */
  cure(): void {
    for (const cure of this.#cures) cure();
    this.checkBrokers();
  }

  /** Only a full disk may end a broker, which is then started again. */
  checkBrokers(): void {
    for (const machine of this.#world.cluster.machines) {
      const { id, failure } = machine;
      if (failure === undefined) continue;
      const isFull = this.#filled.has(id) && /ENOSPC|space|full|disk\.reserve\.bytes/.test(failure);
      must(isFull, `broker ${id} ended: ${failure}`);
      machine.failure = undefined;
      this.#stop(id);
      this.#world.cluster.launch(id);
    }
  }

  #strikeAt({ name, brokers, client }: Step): void {
    const { cluster, coverage, dice, kernel } = this.#world;
    this.#aim = undefined;
    kernel.schedule(dice.below(DELAY_MS_MAX * 10) / 10, () => {
      if (!this.#world.isStormy) return;
      const kind = dice.pick(this.#kinds());
      const id = dice.oneIn(4) ? dice.pick(cluster.machines).id : dice.pick(brokers);
      const slot = this.#clients.find((one) => one.name === client) ?? dice.pick(this.#clients);
      cluster.note(`fault: ${kind} at ${name} (broker ${id}, ${slot.name})`);
      coverage.add(`fault ${kind}`);
      coverage.add(`fault at ${name}`);
      const strikes: OwnFaults["strikes"] = { ...this.#strikes, ...this.#own?.strikes };
      strikes[kind]?.(cluster.machine(id), slot);
      this.aim();
    });
  }

  /** A kind that is listed more often is drawn more often. */
  #kinds(): readonly string[] {
    const { shape, topics, dice } = this.#world;
    const kinds = [
      ...(["death", "death", "isolation", "isolation", "cut link", "pause"] as const),
      ...(["transfer", "transfer", "second instance", "second instance"] as const),
      ...(["death of a client", "pause of a client", "abort by an operator"] as const),
      dice.pick(["power cut of all", "full disk"]),
      ...Array.from({ length: topics.has("doomed") ? 5 : 0 }, () => "deleted topic" as const),
      ...Array.from({ length: shape.trims ? 3 : 0 }, () => "deleted records" as const),
      ...Array.from({ length: shape.moves ? 10 : 0 }, () => "move" as const),
    ];
    if (this.#own?.strikes === undefined) return kinds;
    const own = Object.keys(this.#own.strikes);
    return [...kinds.filter((kind) => !OF_TRANSACTIONS.has(kind)), ...own, ...own];
  }

  #last(end: () => void, outageMsMax = OUTAGE_MS_MAX): void {
    const cure = (): void => void (this.#cures.delete(cure) && end());
    this.#cures.add(cure);
    this.#world.kernel.schedule(this.#world.dice.below(outageMsMax), cure);
  }

  #stop(id: number): void {
    this.#world.cluster.crash(id);
    this.#network.loseBroker(id);
  }

  /** Cuts the power of a broker, which starts again after a while. */
  crash(id: number, outageMsMax?: number): void {
    if (this.#world.cluster.machine(id).node.state === "down") return;
    this.#stop(id);
    this.#last(() => this.#world.cluster.launch(id), outageMsMax);
  }

  #others(id: number): readonly number[] {
    return this.#world.cluster.machines.map((machine) => machine.id).filter((one) => one !== id);
  }

  #cut(id: number, others: readonly number[]): void {
    const { network } = this.#world.cluster;
    for (const other of others) {
      network.cut(id, other);
      network.cut(other, id);
    }
    this.#last(() => network.heal());
  }

  #fill(id: number): void {
    const { fileSystem } = this.#world.cluster.diskOf(id);
    this.#filled.add(id);
    fileSystem.capacityBytes = fileSystem.usedBytes() + this.#world.dice.below(RESERVE_BYTES);
    this.#last(() => (fileSystem.capacityBytes = Number.POSITIVE_INFINITY));
  }

  /** An operator's call at one broker, or at each until one takes it. It may be refused. */
  #operate(call: (services: Services) => unknown, only?: number): void {
    const { cluster } = this.#world;
    const serving = cluster.serving.filter(({ id }) => id === (only ?? id));
    const tryAll = async (): Promise<void> => {
      for (const { services, node, isReady } of serving) {
        if (services === undefined || !isReady || node.state !== "running") continue;
        try {
          return void (await call(services));
        } catch (error) {
          if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
          if (error.code !== "NOT_LEADER") return;
        }
      }
    };
    this.#world.spawn(tryAll());
  }

  #deleteTopic(): void {
    this.#world.topics.delete("doomed");
    const offset = Number.MAX_SAFE_INTEGER;
    this.#world.record({ type: "trimmed", topic: "doomed", partition: 0, offset });
    this.#operate(({ topics }) => topics.delete({ name: "doomed" }, CALL));
  }

  /** Up to any offset, also into an open transaction, which must be refused. */
  #deleteRecords(): void {
    const { dice } = this.#world;
    const name = { topic: "events", partition: dice.below(2) };
    this.#operate(({ finder }) => {
      const replica = finder.find(name, "fetch", ANONYMOUS);
      const before = Math.max(0, replica.highWatermark - dice.below(4));
      return replica.deleteRecords({ before, timeoutMs: 1_000 });
    });
  }

  #move(): void {
    const { cluster, dice, topics } = this.#world;
    const inner = this.#own === undefined ? ["__transactions", "__groups"] : [];
    const [topic, partitionCount] = dice.pick([
      ...topics,
      ...inner.map((one) => [one, 1] as const),
    ]);
    const others = this.#others(dice.pick(cluster.machines).id);
    const brokers = dice.oneIn(2) ? others : others.toReversed();
    const move = { topic, partition: dice.below(partitionCount), brokers, isDryRun: false };
    this.#operate(({ repairs }) => repairs.move(move, CALL));
  }
}
