import { nearestName, parseIsoTime, timeMsOfObject } from "@stratalog/base";
import type { PointInTime } from "@stratalog/client";

/** The options of {@link startTestCluster}. */
export interface TestClusterOptions {
  /** The number of brokers. One starts fastest, and three let you test failover. Default: 1. */
  readonly brokers?: 1 | 3;
  /**
   * Where the brokers keep their data. "directory" uses a temporary directory that is removed when
   * the cluster stops. Default: "memory".
   */
  readonly storage?: "memory" | "directory";
  /**
   * With "virtual", {@link TestCluster.advance} can move the brokers' time forward. That affects
   * record timestamps, retention, schedules, job delays and locks, group session and rebalance
   * timeouts, and the expiry of offsets and producers. Elections, sockets, disks and the timers in
   * clients always use the real clock. Default: "real".
   */
  readonly clock?: "real" | "virtual";
  /**
   * The time at which the virtual clock starts. It may be in the past, and needs
   * `clock: "virtual"`. Default: now.
   */
  readonly startAt?: PointInTime;
  /**
   * A directory for tiered storage and every topic's backup. It is created if necessary, and is
   * kept when the cluster stops.
   */
  readonly archive?: string;
  /**
   * Also starts an HTTP gateway on a free port, at {@link TestCluster.httpUrl}. It follows the
   * cluster's clock and access control, and needs a client listener without TLS. Default: false.
   */
  readonly http?: boolean;
  /**
   * The path of a cluster file, as for `strata apply`. The cluster starts with its topics, queues
   * and schedules, with at most one replica for each broker. Its users and quotas are left out.
   */
  readonly apply?: string;
  /** Additional broker settings by name, such as `{ "num.partitions": 4 }`. */
  readonly settings?: Readonly<Record<string, string | number>>;
}

interface Rule {
  readonly allowed: string;
  accepts(value: unknown): boolean;
}

const RULES: Readonly<Record<keyof TestClusterOptions, Rule>> = {
  brokers: { allowed: "1 or 3", accepts: (value) => Number.isInteger(value) && Number(value) > 0 },
  storage: oneOf("memory", "directory"),
  clock: oneOf("real", "virtual"),
  // `startTimeOf` refuses a bad value.
  startAt: { allowed: "a time", accepts: () => true },
  archive: { allowed: "the path of a directory", accepts: (value) => typeof value === "string" },
  http: oneOf(true, false),
  apply: { allowed: "the path of a cluster file", accepts: (value) => typeof value === "string" },
  settings: { allowed: "an object", accepts: (value) => typeof value === "object" },
};
const EDITS_MAX = 2;
/** A time in 1970 is most likely given in seconds. Jobs can be due until the year 2500. */
const START_MS = { min: Date.UTC(1971, 0), end: Date.UTC(2400, 0) };

/** Throws TypeError for an unknown option, and RangeError for a value that cannot be used. */
export function checkClusterOptions(options: TestClusterOptions): void {
  if (typeof options !== "object") {
    throw new TypeError(
      `startTestCluster takes an object with options, such as { brokers: 3 }, not a ${typeof options}`,
    );
  }
  const rules = new Map(Object.entries(RULES));
  for (const [name, value] of Object.entries(options)) {
    const rule = rules.get(name);
    if (value === undefined || value === null || rule?.accepts(value) === true) continue;
    throw rule === undefined
      ? new TypeError(`startTestCluster has no option "${name}"${adviceFor(name)}`)
      : new RangeError(
          `startTestCluster: ${name} is ${JSON.stringify(value)}; it must be ${rule.allowed}`,
        );
  }
}

/** The option `startAt` in milliseconds since 1970. Throws RangeError if it cannot be used. */
export function startTimeOf({ startAt, clock }: TestClusterOptions): number | undefined {
  if (startAt === undefined || startAt === null) return undefined;
  if (clock !== "virtual") throw new RangeError('startAt needs `clock: "virtual"`');
  const startMs = millisecondsOf(startAt);
  if (startMs >= START_MS.min && startMs < START_MS.end) return startMs;
  throw new RangeError(
    `startAt is ${String(startAt as unknown)}; it must be a Date, a Temporal.Instant or ZonedDateTime, ` +
      "milliseconds since 1970, or ISO 8601, in the years 1971 to 2399",
  );
}

function millisecondsOf(time: PointInTime): number {
  if (typeof time === "object") return timeMsOfObject(time);
  const isReadable = typeof time !== "string" || parseIsoTime(time, "UTC") !== undefined;
  return isReadable ? new Date(time).getTime() : Number.NaN;
}

function adviceFor(name: string): string {
  if (name.includes(".")) return `; write settings: { "${name}": … }`;
  const nearest = nearestName(name, Object.keys(RULES), EDITS_MAX);
  return nearest === undefined ? "" : `; write "${nearest}"`;
}

function oneOf(...words: readonly unknown[]): Rule {
  return {
    allowed: words.map((word) => JSON.stringify(word)).join(" or "),
    accepts: (value) => words.includes(value),
  };
}
