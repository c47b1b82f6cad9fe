import { deepStrictEqual, ok } from "node:assert";
import { present } from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import { CALL, ChangingCluster, type Disk } from "../changing-cluster.ts";
import { leftovers } from "../leftovers.ts";
import { checkFilesKept, checkNoFork, checkNoKeyReturns, committedLogs } from "./disk-rules.ts";
import { KeyedLoad } from "./keyed-load.ts";

/** Short timeouts make a run short: its cost is its simulated time. */
const SETTINGS = [
  "log.cleaner.backoff.ms=200",
  "log.cleaner.dedupe.buffer.size=4096",
  "raft.election.ms=600",
  "broker.session.timeout.ms=1500",
  "broker.heartbeat.interval.ms=400",
];
const COMPACTED = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};
/** Time in which brokers that reach each other hold an election. */
const ELECTION_MS = 1_500;
/** Time in which a broker confirms what it has synced. */
const CONFIRMED_MS = 60;
/** Time in which a replica stores what it knows to be committed. */
const COMMIT_STORED_MS = 1_300;

/** What happens around a disk that goes back in time. */
export const STORIES = [
  "a witness runs",
  "a witness runs, and two disks go back",
  "a witness reaches only the broker that was away",
  "no witness runs, and the logs fork",
  "no witness runs, and tombstones are gone",
  "the whole cluster is restored",
] as const;
export type Story = (typeof STORIES)[number];

/** The story of a seed. */
export function storyOf(seed: number): Story {
  return present(STORIES[seed % STORIES.length], "story");
}

/**
 * Runs three whole brokers through the story of a seed. Resolves with what came of it, and rejects
 * with the rule that was broken and the brokers' last lines.
 */
export async function runRollback(seed: number): Promise<string> {
  using cluster = new ChangingCluster({ seed, founders: 3, joiners: 0, settings: SETTINGS });
  const story = storyOf(seed);
  return await cluster.explained(`seed ${seed}: ${story}`, new RollbackRun(cluster).tell(story));
}

class RollbackRun {
  readonly #cluster: ChangingCluster;
  readonly #load: KeyedLoad;
  /** The broker with all records, the one whose disk goes back, and the one that is away. */
  readonly #ids: { readonly keeper: number; readonly victim: number; readonly away: number };

  constructor(cluster: ChangingCluster) {
    this.#cluster = cluster;
    this.#load = new KeyedLoad(cluster);
    const [keeper = 0, victim = 0, away = 0] = this.#shuffled(1, 2, 3);
    this.#ids = { keeper, victim, away };
  }

  async tell(story: Story): Promise<string> {
    const cluster = this.#cluster;
    // Stored marks would expose this copy. A copy from before the migration has none, so the
    // log must show it.
    if (story === "no witness runs, and tombstones are gone") {
      for (const machine of cluster.machines) machine.featureLevels = { min: 10, max: 10 };
    }
    await cluster.start(1, 2, 3);
    const isCompacted = story !== "no witness runs, and the logs fork" || this.#chance(2);
    await cluster.createTopic(isCompacted ? COMPACTED : {});
    await this.#load.put(3);
    if (this.#chance(3)) await this.#cutPower(1 + cluster.random.below(3));
    await cluster.pass(20 + cluster.random.below(300));
    const outcome = await this.#play(story);
    const logs = await cluster.settled(committedLogs(cluster));
    checkNoFork(logs);
    checkNoKeyReturns(logs, this.#load.acknowledged);
    return outcome;
  }

  #play(story: Story): Promise<string> {
    switch (story) {
      case "a witness runs":
        return this.#witnessed({ isBoth: false, isCut: false });
      case "a witness runs, and two disks go back":
        return this.#witnessed({ isBoth: true, isCut: false });
      case "a witness reaches only the broker that was away":
        return this.#witnessed({ isBoth: false, isCut: true });
      case "no witness runs, and the logs fork":
        return this.#forked();
      case "no witness runs, and tombstones are gone":
        return this.#missedTombstones();
      case "the whole cluster is restored":
        return this.#restored();
    }
  }

  async #witnessed({
    isBoth,
    isCut,
  }: {
    readonly isBoth: boolean;
    readonly isCut: boolean;
  }): Promise<string> {
    const cluster = this.#cluster;
    const { keeper, victim, away } = this.#ids;
    const older = new Map(
      (isBoth ? [victim, away] : [victim]).map((id) => [id, cluster.copyDisk(id)]),
    );
    const isAway = isCut || (!isBoth && !this.#chance(3));
    if (isAway) await this.#end(away);
    await this.#load.deleteOldest();
    const hasMore = this.#chance(5);
    if (hasMore) await this.#storeMore("newer");
    if (!isAway && this.#chance(3)) await this.#awaitTombstonesGone();
    if (this.#chance(4)) await this.#cutPower(victim);
    await this.#load.put(3);
    await cluster.pass(CONFIRMED_MS);
    const newest = new Map([...older].map(([id, disk]) => [id, this.#rollBack(id, disk)]));
    // Without a majority the keeper steps down, and its leaders forget what their followers had.
    await cluster.pass(cluster.random.below(ELECTION_MS));
    if (isCut) {
      cluster.network.cut(keeper, victim);
      await cluster.start(away);
    }
    for (const id of this.#shuffled(...older.keys(), ...(isAway && !isCut ? [away] : [])))
      cluster.launch(id);
    // Each start adds to the older copy's write-ahead log.
    for (let left = this.#chance(4) ? 6 : 0; left > 0; left--) {
      await cluster.pass(30);
      cluster.crash(victim);
      cluster.launch(victim);
    }
    await cluster.pass(ELECTION_MS);
    if (!isBoth) await this.#checkServed();
    for (const id of older.keys())
      ok(!cluster.machine(id).isReady, `the older copy of ${id} takes part`);
    cluster.network.heal();
    const isReplaced = !isBoth && this.#chance(6);
    for (const [id, disk] of newest) this.#rollBack(id, disk);
    if (isReplaced) {
      cluster.wipe(victim);
      await cluster.replace(victim);
    }
    await cluster.start(...older.keys());
    if (isReplaced) await cluster.reach(() => leftovers(cluster));
    await this.#checkServed();
    if (hasMore) await this.#checkMore("newer");
    return isReplaced ? "refused, then replaced" : "refused until the newest disk was back";
  }

  async #forked(): Promise<string> {
    const cluster = this.#cluster;
    const { keeper, victim, away } = this.#ids;
    const older = cluster.copyDisk(victim);
    // A copy from the very moment at which the third broker fails looks like a power cut of all.
    cluster.crash(away);
    await this.#load.put(4);
    const lost = this.#chance(2) ? await this.#storeMore("lost") : [];
    await cluster.pass(COMMIT_STORED_MS);
    await this.#end(keeper);
    this.#rollBack(victim, older);
    await cluster.start(victim, away);
    if (this.#chance(2)) await this.#storeMore("later");
    await this.#load.put(4);
    await cluster.pass(cluster.random.below(COMMIT_STORED_MS));
    cluster.launch(keeper);
    await cluster.pass(ELECTION_MS);
    if (this.#chance(3)) {
      cluster.crash(keeper);
      cluster.launch(keeper);
    }
    await cluster.pass(4 * ELECTION_MS);
    ok(this.#hasLogged(keeper, "contradicts the cluster's"), "the contradiction is not logged");
    checkFilesKept(cluster, this.#load.live);
    // Without a majority that agrees, a group waits for `strata cluster recover`.
    const isWhole = cluster.serving.length === 3 && leftovers(cluster).length === 0;
    if (!isWhole) return "stopped and kept, and the cluster is not whole";
    const paths = [...cluster.diskOf(keeper).fileSystem.files().keys()];
    for (const group of lost) {
      const kept = new RegExp(`/${group}-[^/]+\\.kept/`);
      ok(
        paths.some((path) => kept.test(path)),
        "the files of a lost topic are not kept",
      );
    }
    const topics = cluster.machines.map(({ services }) =>
      [...(services?.metadata.image.topics.keys() ?? [])].toSorted().join(),
    );
    ok(new Set(topics).size === 1, "brokers show different topics");
    return "stopped and kept, and all brokers serve";
  }

  async #missedTombstones(): Promise<string> {
    const cluster = this.#cluster;
    const { victim } = this.#ids;
    await this.#load.put(1);
    const older = cluster.copyDisk(victim);
    await this.#load.deleteOldest();
    await this.#awaitTombstonesGone();
    await cluster.pass(200);
    for (const id of [1, 2, 3]) cluster.crash(id);
    this.#rollBack(victim, older);
    await cluster.start(...this.#shuffled(1, 2, 3));
    await this.#checkServed();
    await cluster.pass(2 * ELECTION_MS);
    await cluster.reach(() => leftovers(cluster));
    return this.#hasLogged(victim, "keys that were deleted") ? "replaced" : "had nothing to miss";
  }

  async #restored(): Promise<string> {
    const cluster = this.#cluster;
    const copies = new Map<number, Disk>();
    for (const id of this.#shuffled(1, 2, 3)) {
      await this.#end(id);
      copies.set(id, cluster.copyDisk(id));
      await cluster.start(id);
      await cluster.pass(200);
    }
    const isAtOnce = this.#chance(2);
    for (const [id, disk] of copies) {
      this.#rollBack(id, disk);
      if (isAtOnce) continue;
      cluster.launch(id);
      await cluster.pass(200);
    }
    if (isAtOnce) for (const id of copies.keys()) cluster.launch(id);
    await cluster.reach(() => (cluster.serving.length === 3 ? [] : ["the cluster does not form"]));
    await this.#checkServed();
    if (!isAtOnce) return "formed once all were restored";
    // Two earlier copies may elect each other, and the last copy then has entries that they lack.
    const errors = cluster.machines.flatMap((machine) => machine.errors);
    deepStrictEqual(
      errors.filter((line) => !line.includes("the log diverges")),
      [],
    );
    if (errors.length === 0) return "formed without an error";
    const hasKept = ({ id }: { readonly id: number }): boolean =>
      [...cluster.diskOf(id).fileSystem.files().keys()].some((path) => path.includes(".kept/"));
    await cluster.reach(() =>
      cluster.machines.some(hasKept) ? leftovers(cluster) : ["the later copy is not set aside"],
    );
    return "formed, and a replica of a later copy was stopped and kept";
  }

  /** The leaders take records, and serve every live value and no deleted one. */
  async #checkServed(): Promise<void> {
    await this.#load.put(1);
    const served = [...new Map(await this.#load.served())].filter(([, value]) => value !== null);
    const expected = this.#load.live.map(({ key, value }) => [key, value] as const);
    deepStrictEqual(new Map(served), new Map(expected));
  }

  /** Writes to the logs of the controller and of a coordinator. Returns the new topic's groups. */
  async #storeMore(topic: string): Promise<readonly number[]> {
    const cluster = this.#cluster;
    await cluster.createTopic({}, topic);
    const offsets = [{ topic, partition: 0, offset: 7, metadata: "" }];
    await cluster.atCoordinator((groups) =>
      groups.commitOffsets({ groupId: "billing", offsets }, CALL),
    );
    return present(topicByName(cluster.image, topic), topic).partitions.map(({ group }) => group);
  }

  async #checkMore(topic: string): Promise<void> {
    const cluster = this.#cluster;
    const offsets = await cluster.atCoordinator((groups) =>
      groups.fetchOffsets("billing", "all", CALL),
    );
    ok(topicByName(cluster.image, topic) !== undefined, "a topic is lost");
    deepStrictEqual(
      offsets.map(({ offset }) => offset),
      [7],
      "a committed offset is lost",
    );
  }

  async #awaitTombstonesGone(): Promise<void> {
    for (let round = 0; (await this.#load.served()).some(([, value]) => value === null); round++) {
      ok(round < 100, "tombstones stay");
      await this.#cluster.pass(300);
    }
  }

  /** Cuts a broker's power and gives it another disk. Returns the one that it had. */
  #rollBack(id: number, disk: Disk): Disk {
    this.#cluster.crash(id);
    const before = this.#cluster.diskOf(id);
    this.#cluster.putDisk(id, disk);
    return before;
  }

  /** A power cut loses only what was not synced, so no witness may refuse the broker. */
  async #cutPower(id: number): Promise<void> {
    this.#cluster.crash(id);
    await this.#cluster.start(id);
  }

  async #end(id: number): Promise<void> {
    if (this.#chance(2)) await this.#cluster.settled(this.#cluster.machine(id).stop());
    this.#cluster.crash(id);
  }

  #hasLogged(id: number, text: string): boolean {
    return this.#cluster.machine(id).errors.some((line) => line.includes(text));
  }

  #chance(oneIn: number): boolean {
    return this.#cluster.random.below(oneIn) === 0;
  }

  #shuffled(...ids: readonly number[]): readonly number[] {
    const drawn = ids.map((id) => ({ id, rank: this.#cluster.random.fraction() }));
    return drawn.toSorted((a, b) => a.rank - b.rank).map(({ id }) => id);
  }
}
