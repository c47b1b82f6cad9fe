import { CodedError } from "@stratalog/base";
import { ANONYMOUS } from "@stratalog/services";
import type { Dice } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import type { ClientProcess } from "../runner/client-process.ts";
import type { Ending } from "../runner/ending.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import { World } from "../runner/world.ts";
import { checkStreams } from "./check-streams.ts";
import { compareIndexes, logStartsOf, unsettled } from "./compare-indexes.ts";
import { EntityWriter } from "./entity-writer.ts";
import { writeIds } from "./id-writer.ts";
import { ENTITIES, HOOKS, replayed, type StreamEvent } from "./stream-history.ts";
import { StreamStorm, TICK_MS } from "./stream-actors.ts";

const COVERED = [
  ...(["appended", "read", "conflict", "deleted", "known", "refused", "trimmed"] as const),
  ...(["sent", "duplicate id", "round of compaction", "copy adopted"] as const),
  ...(["index made again", "index built under load"] as const),
] as const;

const [PROCESS_COUNT, WRITERS_PER_PROCESS] = [2, 16];
const TIMEOUT_MS = 1_500;
const WINDOW = { "message.id.window.ms": "3600000" };
const COMPACTED = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

/**
 * Whole brokers and the SDK update entities and send message ids through faults, all drawn from one
 * seed. Throws `SimulationFailure` when the history or an index is wrong, or something hangs.
 */
export async function runStreams(seed: number): Promise<TransactionRunReport> {
  const run = new StreamRun(seed);
  return await run.storm.report(seed, async () => {
    await run.prepare();
    await run.judge(await run.write());
  });
}

function shapeOf(dice: Dice) {
  const variant = dice.pick(["plain", "plain", "trims", "compacts"]);
  const compacts = variant === "compacts";
  // Compaction needs sealed segments, and several rounds to remove a tombstone.
  const stormMs = compacts ? 3_000 : dice.pick([750, 750, 1_500]);
  return { trims: variant === "trims", compacts, stormMs, lateOdds: dice.pick([12, 40]) };
}

class StreamRun {
  readonly world: World;
  readonly storm: StreamStorm;
  readonly #history: StreamEvent[] = [];
  /** Whether the entities have a window of ids, and the topic of ids is there. */
  readonly #hasIds: boolean;
  #isIndexed: boolean;

  constructor(seed: number) {
    const world = new World(seed, shapeOf);
    this.world = world;
    this.storm = new StreamStorm(world, COVERED);
    this.#hasIds = !world.shape.trims && !world.shape.compacts;
    this.#isIndexed = !world.dice.oneIn(5);
  }

  async prepare(): Promise<void> {
    const { shape, topics, dice } = this.world;
    if (this.#hasIds) topics.set(HOOKS, 1);
    const entities = {
      ...(this.#isIndexed && { "index.keys": "true" }),
      ...(this.#hasIds && WINDOW),
      ...(shape.compacts && COMPACTED),
      ...(shape.trims && dice.oneIn(2) && { "retention.ms": "500" }),
    };
    await this.storm.prepare({ [ENTITIES]: entities, [HOOKS]: WINDOW }, [6, 12, 24]);
  }

  write(): Promise<Ending> {
    const { dice, shape } = this.world;
    const plan = { hasIds: this.#hasIds, deletes: dice.oneIn(2), deliveryTimeoutMs: TIMEOUT_MS };
    const idCount = (): number => 4 + Math.floor(this.#history.length / 8);
    const idPlan = { timeoutMs: TIMEOUT_MS, hasTransactions: dice.oneIn(3), idCount };
    const program = async (process: ClientProcess): Promise<void> => {
      // A writer has a turn or two, however long the faults last.
      const actor = this.storm.actorOf(process, shape.stormMs - TICK_MS, this.#record.bind(this));
      const writers = Array.from({ length: WRITERS_PER_PROCESS }, () =>
        new EntityWriter(actor, plan).run(),
      );
      const sender = { ...actor, pause: () => this.storm.pause(process, shape.stormMs / 3) };
      await Promise.all([...writers, ...(this.#hasIds ? [writeIds(sender, idPlan)] : [])]);
    };
    return this.storm.run(PROCESS_COUNT, program, () => {
      if (dice.oneIn(3)) this.#operate(() => this.#turnIndexOn());
      if (shape.trims && dice.oneIn(3)) this.#operate(() => this.#trim());
    });
  }

  async judge(ending: Ending): Promise<void> {
    const { cluster, shape } = this.world;
    const log = this.storm.judgeSdk();
    await ending.reach(async () => {
      this.#operate(() => this.#turnIndexOn());
      const problems = [...unsettled(cluster), ...(this.#hasIds ? ending.unstable(HOOKS) : [])];
      if (problems.length > 0) return problems;
      const hooks = this.#hasIds ? await replayed(log, HOOKS) : [];
      const entities = await replayed(log, ENTITIES);
      const remains = { logStarts: logStartsOf(cluster), isCompacted: shape.compacts };
      checkStreams(this.#history, { entities, hooks, ...remains });
      await compareIndexes(cluster, entities, shape.compacts);
      return [];
    });
  }

  #record(event: StreamEvent): void {
    this.#history.push(event);
    if (event.type !== "deleting") this.storm.coverage.add(event.type);
    if (event.type === "sent" && event.duplicate) this.storm.coverage.add("duplicate id");
  }

  /** An operator's call, which may be refused. */
  #operate(call: () => Promise<void>): void {
    if (this.world.cluster.serving.length === 0) return;
    const work = call().catch((error: unknown) => {
      if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
    });
    this.world.spawn(work);
  }

  async #turnIndexOn(): Promise<void> {
    if (this.#isIndexed) return;
    const change = { name: ENTITIES, set: { "index.keys": "true" }, reset: [], isDryRun: false };
    await this.world.cluster.services.topics.alterConfig(change, CALL);
    this.#isIndexed = true;
    if (this.world.isStormy) this.storm.coverage.add("index built under load");
  }

  async #trim(): Promise<void> {
    const { cluster, dice } = this.world;
    const place = { topic: ENTITIES, partition: dice.below(2) };
    const replica = dice.pick(cluster.serving).services?.finder.find(place, "fetch", ANONYMOUS);
    if (replica === undefined) return;
    const offset = dice.below(replica.highWatermark + 1);
    await replica.deleteRecords({ before: offset, timeoutMs: TIMEOUT_MS });
    cluster.note(`partition ${place.partition} is trimmed to ${offset}`);
    this.#record({ type: "trimmed", partition: place.partition, offset, atMs: this.world.nowMs });
  }
}
