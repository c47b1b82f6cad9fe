/**
 * 1,000 partitions on one broker, each appending 1 KiB durably, the next once the last one is
 * synced: `npm run bench -- durable-appends [--partitions N] [--seconds N] [--rounds N]`.
 *
 * Two ways in turn, in one run on one disk: through the log store with its one write-ahead log, and
 * with a file and a sync per partition.
 */
import { join } from "node:path";
import { toolOptions } from "../scripts/tool-options.ts";
import { type LogStore, NodeFileSystem } from "@stratalog/log-store";
import { encodeFrame, type FileHandle, type GroupWrite } from "@stratalog/log-store/testing";
import { median } from "../test/kit/observers/statistics.ts";
import { Latencies, whole } from "./storage/figures.ts";
import {
  batchOf,
  closeStore,
  createLogs,
  nextFrame,
  nextWrite,
  openStore,
  removeDirectory,
  temporaryDirectory,
  untilFlushed,
  whileOverloaded,
} from "./storage/temporary-store.ts";

const VALUE_BYTES = 1024;

interface Outcome {
  readonly appendsPerSecond: number;
  readonly latencies: Latencies;
  readonly cpuSeconds: number;
}

/** Appends to one partition and calls back once that is synced. */
type Append = (onDurable: () => void) => void;

/**
 * Lets every partition append again and again until the time is over. Without a promise per append:
 * what is measured is the log's work.
 */
async function measure(appends: readonly Append[], seconds: number): Promise<Outcome> {
  const latencies = new Latencies();
  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  const endMs = startMs + seconds * 1000;
  const work = (append: Append, onEnd: () => void): void => {
    let beganMs = startMs;
    const onDurable = (): void => {
      const nowMs = performance.now();
      latencies.add(nowMs - beganMs);
      beganMs = nowMs;
      if (nowMs < endMs) append(onDurable);
      else onEnd();
    };
    append(onDurable);
  };
  await Promise.all(appends.map((append) => new Promise<void>((end) => work(append, end))));
  const elapsed = (performance.now() - startMs) / 1000;
  const { user, system } = process.cpuUsage(startCpu);
  const cpuSeconds = (user + system) / 1e6;
  return { appendsPerSecond: latencies.count / elapsed, latencies, cpuSeconds };
}

/**
 * Long enough to make all files and to compile the code, which is no part of the figure: those of
 * the write-ahead log are filled with zeros once and then used again and again.
 */
const WARM_SECONDS = 6;

/**
 * Appends of one turn go to the store together, as those of all groups of a broker do; every
 * partition still has one of its own under way, and goes on when it is synced.
 */
class TurnWriter {
  readonly #store: LogStore;
  #writes: GroupWrite[] = [];
  #waiting: (() => void)[] = [];

  constructor(store: LogStore) {
    this.#store = store;
  }

  append(write: GroupWrite, onDurable: () => void): void {
    if (this.#writes.length === 0) queueMicrotask(() => this.#flush());
    this.#writes.push(write);
    this.#waiting.push(onDurable);
  }

  #flush(): void {
    const [writes, waiting] = [this.#writes, this.#waiting];
    this.#writes = [];
    this.#waiting = [];
    this.#store.write(writes, () => {
      for (const onDurable of waiting) onDurable();
    });
  }
}

async function withSharedLog(partitions: number, seconds: number): Promise<Outcome> {
  const directory = await temporaryDirectory("appends");
  const opened = await openStore(directory);
  const { store } = opened;
  const logs = await createLogs(store, partitions);
  const template = batchOf(new Uint8Array(VALUE_BYTES).fill(7));
  const turns = new TurnWriter(store);
  const appends = logs.map((log): Append => {
    const append: Append = (onDurable) => {
      const waiting = whileOverloaded(store);
      if (waiting === undefined) turns.append(nextWrite(log, template), onDurable);
      else void waiting.then(() => append(onDurable));
    };
    return append;
  });
  await measure(appends, WARM_SECONDS);
  await untilFlushed(store);
  const outcome = await measure(appends, seconds);
  await closeStore(opened);
  await removeDirectory(directory);
  return outcome;
}

/** What a log with a file per partition has to do: append to it, and sync it. */
async function withSyncPerSegment(partitions: number, seconds: number): Promise<Outcome> {
  const directory = await temporaryDirectory("appends");
  const fileSystem = new NodeFileSystem();
  const template = batchOf(new Uint8Array(VALUE_BYTES).fill(7));
  const files: FileHandle[] = [];
  for (let group = 1; group <= partitions; group++) {
    files.push(await fileSystem.open(join(directory, `${group}.seg`), "exclusive"));
  }
  await fileSystem.syncDirectory(directory);
  const appends = files.map((file, at): Append => {
    const log = { lastIndex: 0, nextOffset: 0 };
    let position = 64;
    const append = async (): Promise<void> => {
      const frame = nextFrame(log, template);
      await file.write(encodeFrame(at + 1, frame), position);
      await file.dataSync();
      position += frame.byteLength;
      log.lastIndex++;
      log.nextOffset += frame.span;
    };
    return (onDurable) => void append().then(onDurable);
  });
  await measure(appends, WARM_SECONDS);
  const outcome = await measure(appends, seconds);
  for (const file of files) await file.close();
  await removeDirectory(directory);
  return outcome;
}

function say(name: string, { appendsPerSecond, latencies, cpuSeconds }: Outcome): void {
  const microseconds = (cpuSeconds * 1e6) / latencies.count;
  console.log(
    `${name.padEnd(18)} ${whole(appendsPerSecond).padStart(9)} appends/s   p50 ` +
      `${latencies.at(0.5).toFixed(1)} ms   p99 ${latencies.at(0.99).toFixed(1)} ms   ` +
      `${microseconds.toFixed(1)} µs of CPU each`,
  );
}

const { partitions, seconds, rounds } = toolOptions({ partitions: 1000, seconds: 10, rounds: 3 });
const shared: number[] = [];
const perSegment: number[] = [];
console.log(`${partitions} partitions, 1 KiB each, one append of each under way`);
for (let round = 0; round < rounds; round++) {
  const one = await withSharedLog(partitions, seconds);
  say("one shared WAL", one);
  const each = await withSyncPerSegment(partitions, seconds);
  say("a sync per segment", each);
  shared.push(one.appendsPerSecond);
  perSegment.push(each.appendsPerSecond);
}
const ratio = median(shared) / median(perSegment);
console.log(
  `medians: ${whole(median(shared))} against ${whole(median(perSegment))} appends/s, ` +
    `${ratio.toFixed(1)} times`,
);
