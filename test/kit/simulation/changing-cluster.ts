import { brokerId, CodedError, present, SeededRandom } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { allGroups, brokersOf, type MetadataImage } from "@stratalog/metadata";
import { ANONYMOUS, type Call, type Services } from "@stratalog/services";
import { SimulatedCluster } from "./simulated-cluster.ts";
import type { SimulatedMachine } from "./simulated-machine.ts";

/** A call of an operator. */
export const CALL: Call = {
  principal: ANONYMOUS,
  timeoutMs: 20_000,
  signal: new AbortController().signal,
};

/** Outages count after seconds, and old files go at once. */
const QUICK_SETTINGS = [
  "repair.after.ms=10000",
  "repair.keep.files.ms=0",
  "leader.rebalance.delay.ms=2000",
  "groups.topic.num.partitions=2",
];
const PATIENCE_MS = 180_000;
const SHOWN_LINES = 1_000;
const CHECK_MS = 250;

/** What outlasts the process of a broker. */
export interface Disk {
  readonly fileSystem: MemoryFileSystem;
  readonly keyValue: MemoryKeyValueStore;
}

/** A step of a move, as a broker logs it. */
export interface LoggedStep {
  readonly broker: number;
  readonly name: string;
  readonly step: string;
}

/** Simulated brokers that come and go, on disks that outlast their processes. */
export class ChangingCluster extends SimulatedCluster {
  readonly random: SeededRandom;
  /** The log lines of all brokers, for the report of a failure. */
  readonly lines: string[] = [];
  /** The size of each disk, from the next start on. */
  diskBytes = Infinity;
  onStep: ((step: LoggedStep) => void) | undefined;
  onLaunch: ((machine: SimulatedMachine, disk: Disk) => void) | undefined;
  readonly #disks = new Map<number, Disk>();

  constructor(options: {
    readonly seed: number;
    readonly founders: number;
    readonly joiners: number;
    readonly settings?: readonly string[];
    /** As for `SimKernel`. */
    readonly world?: "open" | "closed";
  }) {
    super(options.seed, options.founders, options.joiners, options.world);
    this.random = new SeededRandom(options.seed);
    for (const machine of this.machines) {
      machine.settings = [...QUICK_SETTINGS, ...(options.settings ?? [])];
      machine.onLine = (fields, message) => {
        const cause = "error" in fields ? ` (${String(fields.error)})` : "";
        const problem = "problem" in fields ? ` ${JSON.stringify(fields)}` : "";
        this.note(`broker ${machine.id}: ${message}${cause}${problem}`);
        if (!("step" in fields && "name" in fields)) return;
        this.onStep?.({ broker: machine.id, name: String(fields.name), step: String(fields.step) });
      };
    }
  }

  [Symbol.dispose](): void {
    for (const machine of this.machines) machine.kill();
  }

  note(line: string): void {
    this.lines.push(`${(this.kernel.monotonicMs() / 1000).toFixed(3)} ${line}`);
  }

  /** The result of some work. Its failure gets a title and the last lines of the log. */
  explained<T>(title: string, work: Promise<T>): Promise<T> {
    return work.catch((cause: unknown) => {
      throw new Error([title, ...this.lines.slice(-SHOWN_LINES), String(cause)].join("\n"), {
        cause,
      });
    });
  }

  machine(id: number): SimulatedMachine {
    return present(this.machines[id - 1], `machine ${id}`);
  }

  /** The brokers that serve clients now. */
  get serving(): readonly SimulatedMachine[] {
    return this.machines.filter(({ isReady, node }) => isReady && node.state === "running");
  }

  /** The services of the broker with the newest metadata. */
  get services(): Services {
    const all = this.serving.flatMap(({ services }) => services ?? []);
    const [newest] = all.toSorted((a, b) => b.metadata.appliedIndex - a.metadata.appliedIndex);
    return present(newest, "a broker that serves");
  }

  get image(): MetadataImage {
    return this.services.metadata.image;
  }

  diskOf(id: number): Disk {
    const disk = this.#disks.get(id) ?? {
      fileSystem: new MemoryFileSystem(),
      keyValue: new MemoryKeyValueStore(),
    };
    this.#disks.set(id, disk);
    return disk;
  }

  /** Gives a stopped broker another disk. */
  putDisk(id: number, disk: Disk): void {
    this.#disks.set(id, disk);
  }

  /** A snapshot of a broker's disk as it is now. With `putDisk` the disk goes back in time. */
  copyDisk(id: number): Disk {
    const { fileSystem, keyValue } = this.diskOf(id);
    return { fileSystem: fileSystem.afterKill(), keyValue: keyValue.image(keyValue.unsyncedCount) };
  }

  /** Starts a process on what the last one left. */
  launch(id: number): void {
    const { fileSystem, keyValue } = this.diskOf(id);
    fileSystem.capacityBytes = Math.min(fileSystem.capacityBytes, this.diskBytes);
    this.onLaunch?.(this.machine(id), { fileSystem, keyValue });
    let openCount = 0;
    const openKeyValueStore = (): Promise<MemoryKeyValueStore> => {
      if (openCount++ === 0) return Promise.resolve(keyValue);
      // A store in memory cannot be opened again once it is closed.
      const reopened = keyValue.image(keyValue.unsyncedCount);
      this.putDisk(id, { fileSystem, keyValue: reopened });
      return Promise.resolve(reopened);
    };
    this.machine(id).boot({ fileSystem, openKeyValueStore });
  }

  /** Starts brokers and waits until they serve. */
  async start(...ids: readonly number[]): Promise<void> {
    for (const id of ids) this.launch(id);
    await this.reach(() =>
      ids.flatMap((id) => (this.machine(id).isReady ? [] : `broker ${id} is not ready`)),
    );
  }

  /** Cuts the power of a broker: a random part of what was not synced is lost. */
  crash(id: number): void {
    this.note(`broker ${id} loses power`);
    const { random } = this;
    const { fileSystem, keyValue } = this.diskOf(id);
    this.machine(id).kill();
    this.machine(id).isReady = false;
    this.#disks.set(id, {
      fileSystem: fileSystem.afterPowerCut({ random, keep: random.below(3) / 2 }),
      keyValue: keyValue.image(random.below(keyValue.unsyncedCount + 1)),
    });
    fileSystem.die();
  }

  /** Cuts the power of all brokers that serve at once, and starts those of the cluster again. */
  async crashAndRestart(): Promise<void> {
    const members: readonly number[] = [...this.image.brokers.keys()];
    const ids = this.serving.map(({ id }) => id);
    for (const id of ids) this.crash(id);
    await this.start(...ids.filter((id) => members.includes(id)));
  }

  /** Tries a call at the coordinator of the group `billing` until it passes, as a client does. */
  async atCoordinator<T>(call: (groups: Services["groups"]) => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt++) {
      try {
        const id = await this.settled(this.services.groups.findCoordinator("billing", CALL));
        return await this.settled(call(present(this.machine(id).services, "services").groups));
      } catch (error) {
        if (!CodedError.is(error) || !error.retriable || attempt > 100) throw error;
        await this.pass(CHECK_MS);
      }
    }
  }

  /** Replaces a broker's directory once the broker is fenced. */
  async replace(broker: number): Promise<void> {
    await this.until(() => this.image.brokers.get(brokerId(broker))?.isFenced === true);
    await this.settled(
      this.services.repairs.replace({ broker, acceptsLoss: false, isDryRun: false }, CALL),
    );
  }

  /** Ends a broker and empties its disk. */
  wipe(id: number): void {
    this.crash(id);
    this.#disks.delete(id);
  }

  /** Sets the seeds of a broker's next start. */
  setSeeds(id: number, seeds: readonly number[]): void {
    const machine = this.machine(id);
    const addresses = seeds.map((seed) => `${seed}@127.0.0.1:${9_099 + seed}`);
    machine.settings = [...machine.settings, `seeds=${addresses.join()}`];
  }

  pass(durationMs: number): Promise<boolean> {
    return this.until(() => false, durationMs);
  }

  /** Lets time pass until there are no problems; throws those that stay. */
  async reach(problems: () => readonly string[]): Promise<void> {
    for (let waitedMs = 0; problems().length > 0; waitedMs += CHECK_MS) {
      // A removed broker is rightly refused at its next start, which may end during any wait.
      const failures = this.machines.flatMap(({ id, failure }) =>
        failure === undefined || failure.includes(`broker ${id} was decommissioned`)
          ? []
          : `broker ${id} ended: ${failure}`,
      );
      if (waitedMs >= PATIENCE_MS || failures.length > 0)
        throw new Error([...failures, ...problems()].join("; "));
      await this.pass(CHECK_MS);
    }
  }

  /** The settled brokers of a group, such as `orders/0` or `controller`. */
  brokersOf(name: string): readonly number[] {
    const placed = allGroups(this.image).find((each) => each.name === name);
    return brokersOf(placed?.set.replicas ?? []);
  }
}
