/**
 * Whether compaction stays in bounded memory for very many keys: `npm run bench -- compaction-keys
 * [--millions N] [--buffer-mib N]`. One log store with the broker's thread gets each key once, and
 * every tenth again. Exit code 1 when other records are left.
 */
import { present, silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment } from "@stratalog/broker";
import type { LogStore } from "@stratalog/log-store";
import {
  createFrame,
  EAGER_POLICY,
  type GroupLog,
  TestTransactions,
} from "@stratalog/log-store/testing";
import {
  BatchBuilder,
  patchBaseOffset,
  patchLeaderEpoch,
  recordCountOf,
} from "@stratalog/record-batch";
import { toolOptions } from "../scripts/tool-options.ts";
import { whole } from "./storage/figures.ts";
import {
  closeStore,
  createLogs,
  openStore,
  removeDirectory,
  temporaryDirectory,
  untilFlushed,
  written,
} from "./storage/temporary-store.ts";

const MIB = 1024 * 1024;
const BATCH_RECORDS = 10_000;
const UPDATED_EVERY = 10;

const options = toolOptions({ millions: 100, "buffer-mib": 128 });
const keyCount = options.millions * 1_000_000;

/** Writes every `step`-th key, of 8 bytes. */
async function fill(store: LogStore, log: GroupLog, step: number): Promise<void> {
  const record = { key: Buffer.alloc(8), value: Uint8Array.of(step), timestampMs: 1 };
  for (let key = 0; key < keyCount; ) {
    const builder = new BatchBuilder();
    for (let count = 0; count < BATCH_RECORDS; count++, key += step) {
      record.key.writeUInt32BE(key, 4);
      builder.append(record);
    }
    const payload = builder.build();
    patchBaseOffset(payload, 0, log.nextOffset);
    patchLeaderEpoch(payload, 0, 1);
    const place = { term: 1, index: log.lastIndex + 1, baseOffset: log.nextOffset };
    const frames = [createFrame({ kind: "data", span: BATCH_RECORDS, payload, ...place })];
    const hardState = { term: 1, vote: 1, commit: place.index };
    await written(store, [{ group: log.descriptor.group, frames, hardState }]);
  }
}

async function countRecords(log: GroupLog): Promise<number> {
  let count = 0;
  for (let fromOffset = 0; fromOffset < log.nextOffset; ) {
    const read = await log.readBatches({ fromOffset, endOffset: log.nextOffset, maxBytes: MIB });
    if (read.kind !== "batches") break;
    for (const batch of read.batches) count += recordCountOf(batch, 0);
    fromOffset = read.nextOffset;
    read.release?.();
  }
  return count;
}

async function compact(store: LogStore, log: GroupLog): Promise<void> {
  const config = loadBrokerConfig({ flags: ["node.id=1", `data.dir=${directory}`] });
  const environment = nodeEnvironment(config, { logger: silentLogger });
  const sieve = environment.openSieve(environment.fileSystem, options["buffer-mib"] * MIB);
  const cleaner = store.openCleaner(log.descriptor.group);
  await cleaner.sealOverdue(EAGER_POLICY);
  const [beforeMib, cpuBefore] = [process.memoryUsage.rss() / MIB, process.cpuUsage()];
  const peaksMib: number[] = [];
  let peakMib = 0;
  const admit = (): Promise<void> => {
    peakMib = Math.max(peakMib, process.memoryUsage.rss() / MIB);
    return Promise.resolve();
  };
  const pace = {
    sizes: () => ({ blockBytes: MIB, stepBytes: 4 * MIB, syncBytes: 8 * MIB }),
    admit,
  };
  const transactions = new TestTransactions();
  const request = { policy: EAGER_POLICY, sieve, pace, stableOffset: log.nextOffset, transactions };
  while (await cleaner.clean({ ...request, pinnedOffsets: () => [] })) {
    peaksMib.push(peakMib);
    peakMib = 0;
    await cleaner.persist();
  }
  await sieve.stop?.();
  const { user, system } = process.cpuUsage(cpuBefore);
  const grownMib = Math.max(...peaksMib) - beforeMib;
  console.log(`memory grew by ${whole(grownMib)} MiB from ${whole(beforeMib)} MiB`);
  console.log(`peak of each round: ${peaksMib.map(whole).join(" ")} MiB`);
  console.log(`${peaksMib.length} rounds, ${whole((user + system) / 1e6)} s of processor time`);
}

const directory = await temporaryDirectory("compaction-keys");
try {
  const opened = await openStore(directory);
  const log = present((await createLogs(opened.store, 1))[0], "log");
  for (const step of [1, UPDATED_EVERY]) await fill(opened.store, log, step);
  await untilFlushed(opened.store);
  await compact(opened.store, log);
  const leftCount = await countRecords(log);
  if (leftCount !== keyCount) process.exitCode = 1;
  console.log(`${whole(leftCount)} of ${whole(log.nextOffset)} records are left`);
  await closeStore(opened);
} finally {
  await removeDirectory(directory);
}
