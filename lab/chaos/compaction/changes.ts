import type { Random } from "@stratalog/base";
import type { History } from "@stratalog/cli";

/** A new value for a key; null deletes the key. */
export interface Change {
  readonly key: string;
  readonly value: string | null;
}

/** Changes that are written during one fault. */
export interface Round {
  readonly changes: readonly Change[];
  /** The state after them, where a source outside of this program knows it. */
  readonly expected?: ReadonlyMap<string, string>;
}

const ROUND_CHANGES = 6_000;
const DELETED_SHARE = 0.2;

/** Changes of 30 to 3,000 keys, of which some are frequent and most are rare. */
export function randomRounds(random: Random, count: number): readonly Round[] {
  const keyCount = 30 * 10 ** random.below(3);
  const change = (): Change => ({
    key: `k${Math.floor(keyCount * random.fraction() ** 3)}`,
    value: random.fraction() < DELETED_SHARE ? null : `${random.uint32()}`.repeat(random.below(9)),
  });
  return Array.from({ length: count }, () => ({
    changes: Array.from({ length: ROUND_CHANGES }, change),
  }));
}

/** The files of a repository by path. A round ends at each tree that git has given. */
export function historyRounds({ events, marks }: History): readonly Round[] {
  const all = events.map(({ path, mode, blob }) => {
    return { key: path, value: blob === undefined ? null : `${mode} ${blob}` };
  });
  const rounds: Round[] = [];
  let start = 0;
  for (const { endSeq, tree } of marks) {
    for (; start + ROUND_CHANGES < endSeq; start += ROUND_CHANGES) {
      rounds.push({ changes: all.slice(start, start + ROUND_CHANGES) });
    }
    const rows = tree
      .trimEnd()
      .split("\n")
      .map((line) => line.split("\t"));
    const expected = new Map(rows.map(([mode, blob, path = ""]) => [path, `${mode} ${blob}`]));
    rounds.push({ changes: all.slice(start, endSeq), expected });
    start = endSeq;
  }
  return rounds;
}
