import type { Cluster } from "../connection/cluster.ts";
import type { NamedOffset } from "./core/states-basis.ts";
import { judgeStates, type StatesVerdict } from "./core/states-verdict.ts";
import { committedOffsets, findFacts, hasCommitted, type StatesSite } from "./state-facts.ts";
import { loadStates } from "./state-reader.ts";

/** By the signal of a transform. Its partitions fail together, and share one reading of the others. */
const SURVEYS = new WeakMap<AbortSignal, Promise<readonly NamedOffset[]>>();

/**
 * The offsets that a group must be given in all partitions, if one of them has this verdict. An
 * error that named only its own would take one start of the transform for each partition.
 */
export async function neededOffsets(
  cluster: Cluster,
  site: StatesSite,
  verdict: StatesVerdict,
): Promise<readonly NamedOffset[]> {
  const all = await SURVEYS.getOrInsertComputed(site.signal, (signal) =>
    survey(cluster, site).finally(() => SURVEYS.delete(signal)),
  );
  const others = all.filter(({ partition }) => partition !== site.partition);
  return [...offsetsIn(verdict, site), ...others].toSorted((a, b) => a.partition - b.partition);
}

async function survey(cluster: Cluster, any: StatesSite): Promise<readonly NamedOffset[]> {
  const needed: NamedOffset[] = [];
  for (const partition of any.own.leaders.keys()) {
    const site = { ...any, partition };
    const offsets = await committedOffsets(cluster, site);
    const position = await loadStates(cluster, { ...site, topic: any.own.name }, { load() {} });
    const verdict = judgeStates(await findFacts(cluster, site, { offsets, position }));
    const found = offsetsIn(verdict, site);
    if (found.length > 0 && !(await hasCommitted(cluster, site, offsets))) needed.push(...found);
  }
  return needed;
}

function offsetsIn({ inputs }: StatesVerdict, { partition }: StatesSite): readonly NamedOffset[] {
  return inputs.flatMap((each) => {
    const { topic, first, next } = each.input;
    if (each.kind === "move") return { topic, partition, offset: each.offset };
    return each.kind === "late" && next > first ? { topic, partition, offset: first } : [];
  });
}
