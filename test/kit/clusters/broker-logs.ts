import { subscribe } from "node:diagnostics_channel";
import { closeSync, existsSync, fstatSync, openSync, readSync } from "node:fs";
import { inspect } from "node:util";
import type { LogFields, Logger } from "@stratalog/base";
import type { BrokerStart } from "../../../packages/testing/src/test-cluster.ts";
import { isProblem, type LogLine, parseLogLine } from "./log-excerpt.ts";

/** The channel on which `startTestCluster` announces each broker before it starts. */
export const BROKER_STARTS = "stratalog:test-cluster:broker-start";
const FILE_TAIL_BYTES = 256 * 1024;
/** A log in memory keeps this many warnings and errors, and as many other lines. */
const MEMORY_LINES_MAX = 50;

/** The log of one broker, which can still be read after the broker and its files are gone. */
export interface BrokerLog {
  readonly name: string;
  /** Whether later tests may still use this broker. */
  isInUse(): boolean;
  lines(): readonly LogLine[];
}

let collected: Set<BrokerLog> | undefined;
const testClusterLogs = new WeakMap<object, Map<number, MemoryLog>>();

/** Starts a new collection of the logs of all brokers that start from now on. */
export function collectBrokerLogs(): Set<BrokerLog> {
  // One subscription serves the process, because a skipped file runs no hook that could end its own.
  if (collected === undefined) subscribe(BROKER_STARTS, onBrokerStart);
  collected = new Set();
  return collected;
}

function onBrokerStart(message: unknown): void {
  const start = message as BrokerStart;
  const { cluster, id } = start;
  const byId = testClusterLogs.get(cluster) ?? new Map<number, MemoryLog>();
  const log = byId.get(id) ?? new MemoryLog(`broker ${id}`, () => cluster.brokerIds.length > 0);
  testClusterLogs.set(cluster, byId.set(id, log));
  start.logger = log.open();
}

/** Adds a log to the collection. The lab and the benchmarks have none, and keep nothing. */
export function offerBrokerLog(log: BrokerLog): void {
  collected?.add(log);
}

/** The log of a broker in a process of its own. It is in use for as long as its file exists. */
export class FileLog implements BrokerLog {
  readonly name: string;
  readonly #path: string;
  #savedTail = "";

  constructor(name: string, path: string) {
    this.name = name;
    this.#path = path;
  }

  isInUse(): boolean {
    return existsSync(this.#path);
  }

  /** Copies the end of the file, which a test may remove before its failure is reported. */
  save(): void {
    if (collected?.has(this) !== true || !existsSync(this.#path)) return;
    const file = openSync(this.#path, "r");
    try {
      const { size } = fstatSync(file);
      const tail = Buffer.alloc(Math.min(size, FILE_TAIL_BYTES));
      readSync(file, tail, 0, tail.length, size - tail.length);
      const firstWholeLine = tail.length < size ? tail.indexOf("\n") + 1 : 0;
      this.#savedTail = tail.toString("utf8", firstWholeLine);
    } finally {
      closeSync(file);
    }
  }

  lines(): readonly LogLine[] {
    this.save();
    return this.#savedTail.split("\n").filter(Boolean).map(parseLogLine);
  }
}

/** The log of a broker in the test's own process. */
export class MemoryLog implements BrokerLog {
  readonly name: string;
  readonly isInUse: () => boolean;
  readonly #problems: LogLine[] = [];
  readonly #others: LogLine[] = [];

  constructor(name: string, isInUse: () => boolean) {
    this.name = name;
    this.isInUse = isInUse;
  }

  /** Offers this log to the collection, and returns the logger for one run of the broker. */
  open(): Logger {
    offerBrokerLog(this);
    return this.#logger({});
  }

  lines(): readonly LogLine[] {
    return [...this.#problems, ...this.#others];
  }

  #logger(inherited: LogFields): Logger {
    const writer = (level: LogLine["level"]) => (fields: LogFields, message: string) => {
      // Only text is kept, because a field could hold on to a stopped broker's memory.
      const details = Object.entries({ ...inherited, ...fields }).map(
        ([name, value]) => `${name}=${value instanceof Error ? String(value) : inspect(value)}`,
      );
      const line = { level, timeMs: Date.now(), text: [message, ...details].join(" ") };
      const kept = isProblem(line) ? this.#problems : this.#others;
      if (kept.push(line) > MEMORY_LINES_MAX) kept.shift();
    };
    return {
      debug: () => {},
      info: writer("info"),
      warn: writer("warn"),
      error: writer("error"),
      child: (fields) => this.#logger({ ...inherited, ...fields }),
    };
  }
}
