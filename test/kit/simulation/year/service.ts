import { messageOf } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { must, Violation } from "@stratalog/simulator";
import type { ClientProcess } from "../runner/client-process.ts";
import type { Reader, Reading } from "./readers/reader.ts";
import type { Scene } from "./scene.ts";
import { makeStartupCalls, type Version } from "./versions.ts";

/** Time for the commits of a group, and for a refusal that comes after the first records. */
const COMMIT_MS = 1_000;
/** A reader of several topics may be refused for each of them. */
const RECOVERIES_MAX = 6;

/** One process of the service. */
interface Instance {
  readonly version: Version;
  readonly process: ClientProcess;
  readonly log: Stratalog;
  readonly readings: ReadonlyMap<Reader, Reading>;
}

/** Starts and stops the processes of a service, and checks the states of their readers. */
export class Service {
  readonly #scene: Scene;
  readonly #readers: readonly Reader[];
  readonly #instances: Instance[] = [];
  readonly #failures = new Map<Reader, unknown>();

  constructor(scene: Scene, readers: readonly Reader[]) {
    this.#scene = scene;
    this.#readers = readers;
  }

  /** Starts a process, beside any that runs. Rejects if a startup call is refused. */
  async start(version: Version): Promise<void> {
    const process = this.#scene.process("service");
    const log = process.sdk();
    this.#scene.count("start", version.name);
    await this.#scene.world.cluster.settled(makeStartupCalls(log, version));
    const readings = new Map(this.#readers.map((each) => [each, each.start(log, version)]));
    for (const [reader, { ended }] of readings) {
      ended.catch((error: unknown) => {
        this.#scene.world.cluster.note(`${reader.name} fails: ${messageOf(error)}`);
        this.#failures.set(reader, error);
      });
    }
    this.#instances.push({ version, process, log, readings });
  }

  /** Shuts down the process of one version, or all, as the manual recommends. */
  async stop(only?: Version): Promise<void> {
    const { cluster } = this.#scene.world;
    for (const instance of this.#instances.filter(({ version }) => version === (only ?? version))) {
      cluster.note(`stop ${instance.version.name}`);
      const ends = instance.readings.values().map(({ ended }) => ended);
      await cluster.settled(Promise.all([instance.log.close(), Promise.allSettled(ends)]));
      instance.process.kill();
      this.#instances.splice(this.#instances.indexOf(instance), 1);
    }
  }

  /** Waits until every reader has the right state. One that has lost records recovers first. */
  async reachRightState(): Promise<void> {
    for (let recoveryCount = 0; ; recoveryCount++) {
      await this.#scene.ending.reach(() => this.#problems());
      await this.#scene.skip(COMMIT_MS);
      for (const [, reading] of this.#working()) reading.fulfil();
      if (this.#failures.size === 0) return;
      must(recoveryCount < RECOVERIES_MAX, "the service is refused again and again");
      await this.#recover();
    }
  }

  async #recover(): Promise<void> {
    const versions = this.#instances.map(({ version }) => version);
    await this.stop();
    for (const [reader, error] of this.#failures) {
      await this.#scene.world.cluster.settled(reader.recover(error)).catch((cause: unknown) => {
        throw new Violation(`${reader.name} has failed: ${messageOf(cause)}`, { cause });
      });
      this.#scene.count(`recovery of ${reader.name}`);
    }
    this.#failures.clear();
    for (const version of versions) await this.start(version);
  }

  #working(): readonly (readonly [Reader, Reading])[] {
    const all = this.#instances.flatMap(({ readings }) => [...readings]);
    return all.filter(([reader]) => !this.#failures.has(reader));
  }

  /** The problems of the first reader that has any, since each check costs time. */
  async #problems(): Promise<readonly string[]> {
    for (const [{ name }, reading] of this.#working()) {
      const problems = await reading.problems();
      if (problems.length > 0) return problems.map((problem) => `${name} ${problem}`);
    }
    return [];
  }
}
