import { Operator } from "./operator.ts";
import { cursorReader } from "./readers/cursor.ts";
import { groupReader } from "./readers/groups.ts";
import { projectionReader } from "./readers/projection.ts";
import type { Reader } from "./readers/reader.ts";
import { streamReader } from "./readers/stream.ts";
import { transformReader } from "./readers/transform.ts";
import { plainViewReader, savedViewReader } from "./readers/views.ts";
import { workerReader } from "./readers/worker.ts";
import type { Scene } from "./scene.ts";
import { Service } from "./service.ts";
import { DAY_MS } from "./topic-model.ts";
import { Traffic } from "./traffic.ts";
import { ACCOUNTS, FIRST, INPUTS, SECOND, type Version } from "./versions.ts";

/** Retention and compaction take several steps, of which each begins when the one before ends. */
const SKIP_MS_MAX = 20 * DAY_MS;
/** The brokers look for such work once a second, and need some rounds for what has become due. */
const [CHECK_MS, CATCH_UP_ROUNDS] = [1_000, 2];

/** The steps of which the events of a year are made. */
export class Year {
  readonly scene: Scene;
  readonly operator: Operator;
  readonly service: Service;
  readonly traffic: Traffic;
  /** The version that the next restart starts. */
  version = FIRST;
  readonly #prepared = new Set([FIRST]);

  constructor(scene: Scene) {
    for (const name of [...INPUTS, ACCOUNTS]) scene.addTopic(name);
    scene.topic("visits").retention.change(FIRST.visitsRetentionMs, 0);
    scene.topic("prices").isCompacted = true;
    this.scene = scene;
    this.operator = new Operator(scene);
    this.service = new Service(scene, drawReaders(scene));
    this.traffic = new Traffic(scene);
  }

  /** Starts a process, and waits until all that run have the right states. */
  async start(version = this.version): Promise<void> {
    if (!this.#prepared.has(version)) await this.operator.prepare(version);
    this.#prepared.add(version);
    await this.service.start(version);
    await this.check();
  }

  async check(): Promise<void> {
    await this.traffic.sendToEveryReader();
    await this.service.reachRightState();
  }

  /** Stops the service if it runs, and starts it. Records arrive in between. */
  async restart(): Promise<void> {
    await this.service.stop();
    await this.traffic.sendSome(1);
    await this.start();
  }

  get otherVersion(): Version {
    return this.version === FIRST ? SECOND : FIRST;
  }

  /** Lets days pass. `meanwhile` runs before each part of them. */
  async pass(durationMs: number, meanwhile = () => Promise.resolve()): Promise<void> {
    const { kernel, cluster } = this.scene.world;
    const skipCount = Math.ceil(durationMs / SKIP_MS_MAX);
    for (let left = skipCount; left > 0; left--) {
      await meanwhile();
      await this.scene.skip(Math.ceil(durationMs / skipCount));
      cluster.note(`day ${(kernel.monotonicMs() / DAY_MS).toFixed(1)}`);
      for (let round = 0; round < CATCH_UP_ROUNDS; round++) await this.scene.skip(CHECK_MS);
    }
  }
}

/** Every kind of reader, each with topics of its own. */
function drawReaders(scene: Scene): readonly Reader[] {
  const one = (): string => scene.dice.pick(INPUTS);
  const some = (): string[] => [...new Set([one(), one()])];
  return [
    groupReader(scene, "loop", some()),
    groupReader(scene, "run", some()),
    groupReader(scene, "manual", some()),
    projectionReader(scene, some()),
    cursorReader(scene, one()),
    plainViewReader(scene, one()),
    savedViewReader(scene, one()),
    workerReader(scene),
    streamReader(scene),
    transformReader(scene, one()),
  ];
}
