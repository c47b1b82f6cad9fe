import { must } from "@stratalog/simulator";
import { CALL } from "../../changing-cluster.ts";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Simulation, Workload } from "../../runner/simulation.ts";
import { nameOf } from "../../runner/world.ts";

const KIB = 1_024;
/** The other workloads and the write-ahead log take less than half of such a disk. */
export const SMALL_DISK_BYTES = 768 * KIB;
/** The usual simulated reserve is no larger than one record, which no real one is. */
export const SMALL_DISK_RESERVE_BYTES = 96 * KIB;
export const SMALL_DISKS_COVERED = ["burst larger than a disk", "broker missed the whole burst"];

/**
 * A follower with any room takes a whole message, and a recovery copies the last batch of the
 * write-ahead log. The reserve must hold both, so they shrink with it.
 */
const RAFT_LIMITS = { appendBytesMax: 16 * KIB, inflightBytesMax: 24 * KIB };
const SENDS_AT_ONCE = 3;
const PLACE = { topic: "burst", partition: 0 };
const RECORD_BYTES = 12 * KIB;
/** Compression leaves this much of a record, so it needs room for its new files. */
const NOISE_BYTES = RECORD_BYTES / 8;
const RECORD_COUNT = (1.5 * SMALL_DISK_BYTES) / RECORD_BYTES;
/** The last size leaves it to the broker to close a segment while there is room to compress it. */
const SEGMENT_BYTES = [32 * KIB, 128 * KIB, KIB ** 3];
/** No run lasts this long, so only a lack of space can start compression. */
const DELAY_MS = 3_600_000;
const RETRY_MS = 200;

/**
 * Writes more plain bytes than a disk holds, while one broker is down. The records fit once they
 * are compressed, so all writes must succeed and every replica must catch up, on the same disks.
 */
export const smallDisks: Workload = {
  open: (simulation) => {
    const { world, ending } = simulation;
    const { cluster, coverage, dice } = world;
    const burst = new Burst(simulation.process("burster"));
    const config = {
      "segment.bytes": String(dice.pick(SEGMENT_BYTES)),
      "segment.compression.delay.ms": String(DELAY_MS),
    };
    for (const machine of cluster.machines) machine.raftLimits = RAFT_LIMITS;
    let hasBegun = false;
    return {
      prepare: async () => {
        cluster.note(`the disks are small, and ${PLACE.topic} has ${JSON.stringify(config)}`);
        const topic = { name: PLACE.topic, partitionCount: 1, config, isDryRun: false };
        await cluster.settled(cluster.services.topics.create(topic, CALL));
      },
      // The runner waits for every broker while it ages the first records, which is before any tick.
      tick: () => {
        if (hasBegun) return;
        hasBegun = true;
        // Faults strike the topic from now on. The other workloads only use those of the plan.
        world.topics.set(PLACE.topic, 1);
        world.spawn(missedByOneBroker(simulation, burst));
      },
      behind: () => burst.behind(),
      check: async () => {
        await ending.reach(() => [...ending.unstable(PLACE.topic), ...fullDisks(simulation)]);
        await ending.reach(() => burst.unread());
        coverage.add("burst larger than a disk");
      },
    };
  },
};

/** Runs the burst. A broker with a replica is down until it ends, or until the faults do. */
async function missedByOneBroker({ world, faults }: Simulation, burst: Burst): Promise<void> {
  const { cluster, coverage, dice } = world;
  const ids = [...cluster.replicasOf(nameOf(PLACE)).keys()];
  const restart = ids.length > 1 ? faults.outages.takeDown(dice.pick(ids)) : undefined;
  await burst.write();
  if (restart !== undefined && world.isStormy) coverage.add("broker missed the whole burst");
  restart?.();
}

/** A broker that stays at its reserve would refuse producers as soon as it leads. */
function fullDisks({ world: { cluster } }: Simulation): readonly string[] {
  return cluster.machines.flatMap(({ id }) => {
    const freeBytes = SMALL_DISK_BYTES - cluster.diskOf(id).fileSystem.usedBytes();
    return freeBytes < SMALL_DISK_RESERVE_BYTES ? `broker ${id} has ${freeBytes} bytes free` : [];
  });
}

/** A producer that goes on until all its records are acknowledged. */
class Burst {
  readonly #process: ClientProcess;
  /** The acknowledged values, by offset. */
  readonly #stored = new Map<number, string>();
  #lastError = "no answer";

  constructor(process: ClientProcess) {
    this.#process = process;
  }

  async write(): Promise<void> {
    const { node } = this.#process;
    const producer = this.#process.sdk().producer({ maxBatchBytes: RECORD_BYTES });
    const send = async (): Promise<void> => {
      const noise = Buffer.from(node.random.bytes(NOISE_BYTES)).toString("base64");
      const value = noise.padEnd(RECORD_BYTES);
      try {
        const offset = Number((await producer.send({ ...PLACE, value })).offset);
        must(!this.#stored.has(offset), `two records of the burst got offset ${offset}`);
        this.#stored.set(offset, value);
      } catch (error) {
        this.#lastError = `${expectedCode(error)}: ${String(error)}`;
        await this.#process.sleep(RETRY_MS);
      }
    };
    while (this.#stored.size < RECORD_COUNT) {
      await Promise.all(Array.from({ length: SENDS_AT_ONCE }, send));
    }
  }

  behind(): readonly string[] {
    const { size } = this.#stored;
    if (size >= RECORD_COUNT) return [];
    return [`the burst stops at ${size} of ${RECORD_COUNT} records (${this.#lastError})`];
  }

  /** The acknowledged records that a replay lacks. */
  async unread(): Promise<readonly string[]> {
    const unread = new Map(this.#stored);
    for await (const record of this.#process.sdk().replay({ topic: PLACE.topic })) {
      const offset = Number(record.offset);
      if (unread.get(offset) === record.text()) unread.delete(offset);
    }
    must(unread.size === 0, `the burst has lost the offsets ${[...unread.keys()].join()}`);
    return [];
  }
}
