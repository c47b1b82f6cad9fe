import { nearestName } from "@stratalog/base";

/** Options of a test cluster. */
export interface TestClusterOptions {
  /** Number of brokers. Default 1, the quickest; 3 to test your code under fail-over. */
  readonly brokers?: 1 | 3;
  /** "memory" (default), or "directory": a temporary one that is removed with the cluster. */
  readonly storage?: "memory" | "directory";
  /**
   * The clock of the brokers' state: timestamps that a broker or a client of
   * {@link TestCluster.connect} assigns, retention, session and rebalance timeouts of group
   * members, the expiry of offsets and of producers. "real" (default) is the machine's clock.
   * "virtual" runs with it and can be advanced by days with {@link TestCluster.advance}.
   * Elections, sockets, disks and the timers of clients use the machine's clock either way.
   */
  readonly clock?: "real" | "virtual";
  /**
   * A directory for the archive, which new topics then use. It is created if need be, and stays
   * when the cluster stops.
   */
  readonly archive?: string;
  /** More broker settings by name, for example `{ "num.partitions": 4 }`. */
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
    else warn(`startTestCluster: ${name} is ${JSON.stringify(value)}; it may be ${rule.allowed}`);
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
