import { formatBytes } from "@stratalog/base";
import type { BrokerConfig } from "./broker-config.ts";
import type { SettingName, SettingValues } from "./settings.ts";

const MIB = 1024 * 1024;
/** From this limit on, every cache and buffer has its full default. */
const AMPLE_BYTES = 2048 * MIB;
/** The smallest limit with which three brokers take and replay a load. */
const LIMIT_BYTES_MIN = 256 * MIB;
/** Uploads and downloads take buffers of their own, in a thread with its own heap. */
const ARCHIVING_LIMIT_BYTES_MIN = 512 * MIB;
/** What a broker under load needs at least besides the settings below. */
const PROCESS_BYTES = 192 * MIB;
/** More would raise the peak of resident memory by as much, and save too few collections to matter. */
const PEER_GARBAGE_BYTES_MAX = 64 * MIB;

/** The settings that take memory. Their defaults follow the limit. */
const MEMORY_SETTINGS = [
  "tail.cache.bytes",
  "produce.inflight.max.bytes",
  "connections.max.bytes",
  "log.cleaner.dedupe.buffer.size",
  "remote.storage.cache.bytes",
] as const;

/** The memory that a broker's process may use. The smaller value is its limit. */
export interface AvailableMemory {
  /** The limit of its container or systemd unit. Default: none. */
  readonly memoryLimitBytes?: number | undefined;
  /** The memory of its machine. Default: ample. */
  readonly machineMemoryBytes?: number | undefined;
}

/** What the memory limit of a broker's process changes. */
export interface MemoryFit {
  readonly values: SettingValues;
  readonly buffers: BrokerConfig["buffers"];
  readonly warnings: readonly string[];
}

/**
 * Shrinks the defaults of caches and buffers in proportion to a limit below {@link AMPLE_BYTES}.
 * `configured` has every setting, including the defaults. Those that the user has set keep their
 * values.
 */
export function fitToMemory(
  configured: SettingValues,
  isSetByUser: (name: SettingName) => boolean,
  { memoryLimitBytes = Infinity, machineMemoryBytes = Infinity }: AvailableMemory,
): MemoryFit {
  const limitBytes = Math.min(memoryLimitBytes, machineMemoryBytes);
  const limitName = limitBytes < memoryLimitBytes ? "the machine's memory" : "the memory limit";
  const share = Math.min(1, Math.max(limitBytes, LIMIT_BYTES_MIN) / AMPLE_BYTES);
  const shrunk = (bytes: number): number => Math.floor((bytes * share) / MIB) * MIB;
  const values = { ...configured };
  for (const name of MEMORY_SETTINGS) {
    if (isSetByUser(name)) continue;
    // One connection at its own limit must leave room for the others.
    const floor = name === "connections.max.bytes" ? 2 * configured["connection.max.bytes"] : 0;
    values[name] = Math.min(configured[name], Math.max(shrunk(configured[name]), floor));
  }
  // These sizes have no setting. `BrokerConfig` says what each is for.
  const buffers = {
    segmentIndexBytes: shrunk(64 * MIB),
    keyIndexBlockBytes: shrunk(32 * MIB),
    keyIndexRows: Math.floor(2_000_000 * share),
    peerGarbageBytes: Math.min(shrunk(192 * MIB), PEER_GARBAGE_BYTES_MAX),
  };
  return {
    values,
    buffers,
    warnings: warningsOf(configured, MEMORY_SETTINGS.filter(isSetByUser), limitBytes, limitName),
  };
}

function warningsOf(
  values: SettingValues,
  names: readonly (typeof MEMORY_SETTINGS)[number][],
  limitBytes: number,
  limitName: string,
): string[] {
  const limit = `${limitName} of ${formatBytes(limitBytes)}`;
  const risk = "so the broker may be killed under load (out of memory)";
  const [leastBytes, use] =
    values["remote.storage.url"] === undefined
      ? [LIMIT_BYTES_MIN, ""]
      : [ARCHIVING_LIMIT_BYTES_MIN, " for tiered storage"];
  if (limitBytes < leastBytes) {
    return [`${limit} is too low${use}, ${risk}: raise it to at least ${formatBytes(leastBytes)}`];
  }
  if (names.reduce((sum, name) => sum + values[name], PROCESS_BYTES) <= limitBytes) return [];
  const settings = names.map((name) => `${name} (${formatBytes(values[name])})`).join(", ");
  return [
    `${settings} and the process itself (${formatBytes(PROCESS_BYTES)}) do not fit into ${limit}, ` +
      `${risk}: raise the limit, or remove a setting so that it follows the limit`,
  ];
}
