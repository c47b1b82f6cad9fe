import { must } from "@stratalog/simulator";
import type { OpenReplica } from "../../inspected-cluster.ts";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import type { World } from "../../runner/world.ts";

const ROUND_RECORDS = 4;
/** Long enough for records to expire, and for a reader to leave a silent broker. */
const IDLE_MS = 5_500;
/** Longer than a write takes. */
const READ_MS = 200;

/**
 * The other readers keep up, and their next record makes up for a lost wake-up. Here a reader idles
 * while its leader is replaced, only a queue without workers holds the records, and the last writes
 * arrive during a read. The reader must still get them all.
 */
export const slowReaders: Workload = {
  open: (simulation) => ({
    check: async () => {
      if (!simulation.world.dice.oneIn(4)) return;
      await simulation.ending.reach(async () => {
        const process = simulation.process("idler");
        await readSlowly(process).finally(() => process.kill());
        return [];
      });
    },
  }),
};

async function readSlowly(process: ClientProcess): Promise<void> {
  const [{ world }, log] = [process, process.sdk()];
  const [topic, admin, producer] = [`idle-${world.next()}`, log.admin(), log.producer()];
  const replicas = world.cluster.replicasOf(`${topic}/0`);
  await admin.createTopic({ name: topic, partitions: 1, config: { "retention.ms": "1000" } });
  await admin.createQueue({ name: topic, topic, from: "earliest" });
  const reader = log.replay({ topic, follow: true })[Symbol.asyncIterator]();
  let [sentCount, readCount] = [0, 0];
  const write = async (count: number): Promise<void> => {
    for (const end = sentCount + count; sentCount < end; sentCount++) {
      await producer.send({ topic, value: "x".repeat(1_000) });
    }
  };
  const catchUp = async (): Promise<void> => {
    for (; readCount < sentCount; readCount++) {
      const next = await Promise.race([reader.next(), process.sleep(4 * IDLE_MS)]);
      const isNext = next?.done === false && Number(next.value.offset) === readCount;
      must(isNext, `a slow reader does not get offset ${readCount} of ${topic}`);
    }
  };
  await write(1);
  await catchUp();

  await write(ROUND_RECORDS);
  const leader = [...replicas.values()].find(({ hosted }) => hosted.service?.isLeader);
  const frozen = leader && replicas.size > 1 ? world.cluster.machine(leader.id).node : undefined;
  frozen?.pause();
  await process.sleep(IDLE_MS);
  frozen?.resume();
  for (const { id, log: own } of replicas.values()) {
    must(own.logStartOffset === 0, `broker ${id} has deleted waiting jobs of ${topic}`);
  }
  await write(1);
  await catchUp();

  for (const replica of replicas.values()) delayReads(world, replica);
  await write(ROUND_RECORDS);
  await catchUp();
  world.coverage.add("slow reader");
}

/** A result is old when its session gets it, as when its batches have to be recoded. */
function delayReads({ cluster }: World, { id, hosted: { service } }: OpenReplica): void {
  if (service === undefined) return;
  const read = service.read.bind(service);
  service.read = async (request) => {
    const result = await read(request);
    await new Promise<void>((resolve) => cluster.machine(id).node.schedule(READ_MS, resolve));
    return result;
  };
}
