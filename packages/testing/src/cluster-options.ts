import { nearestName } from "@stratalog/base";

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
   * record timestamps, retention, job delays and locks, group session and rebalance timeouts, and
   * the expiry of offsets and producers. Elections, sockets, disks and the timers in clients always
   * use the real clock. Default: "real".
   */
  readonly clock?: "real" | "virtual";
  /**
   * A directory for tiered storage, which new topics then use. It is created if necessary, and is
   * kept when the cluster stops.
   */
  readonly archive?: string;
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
  archive: { allowed: "the path of a directory", accepts: (value) => typeof value === "string" },
  settings: { allowed: "an object", accepts: (value) => typeof value === "object" },
};
const EDITS_MAX = 2;

/** Warns of unknown options and values. It refuses none, because earlier releases started anyway. */
export function checkClusterOptions(options: TestClusterOptions): void {
  if (typeof options !== "object") {
    warn(
      `startTestCluster takes an object with options, such as { brokers: 3 }, not a ${typeof options}: it is ignored`,
    );
    return;
  }
  const rules = new Map(Object.entries(RULES));
  for (const [name, value] of Object.entries(options)) {
    const rule = rules.get(name);
    if (value === undefined || rule?.accepts(value) === true) continue;
    if (rule === undefined)
      warn(`startTestCluster has no option "${name}": it is ignored${adviceFor(name)}`);
    else warn(`startTestCluster: ${name} is ${JSON.stringify(value)}; it must be ${rule.allowed}`);
  }
}

/** Writes to stderr, as the SDK does without a logger. */
export function warn(text: string): void {
  process.stderr.write(`stratalog: ${text}\n`);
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
