/**
 * A load program has the broker as its first argument. It answers each line of words with a list
 * of numbers. Event N of a `fill` has the key `customer-${N % KEYS}` and a value of 100 bytes.
 *
 *   fill INPUT COUNT KEYS          writes events
 *   start GROUP INPUT COUNT TOTAL  starts an instance, for which COUNT of the input's TOTAL events
 *                                  are new; the milliseconds until its first handler runs
 *   finish                         the milliseconds from that handler until the last commit, and
 *                                  the process's CPU microseconds in that time
 *   heap                           the bytes in use after a full garbage collection
 *   stop                           ends the instance, which leaves its group
 *   counts GROUP KEYS              each key's committed count, read from the topic of the states
 */
import { randomUUID } from "node:crypto";
import type { LoadClient } from "../kafka/load-client.ts";
import { type Target, temporaryTopic } from "../kafka/target.ts";
import { costOf, figuresOf, type Measured } from "../kafka/workload.ts";
import { whole } from "../report/figure.ts";
import { quietMachine } from "../sides/quiet-machine.ts";
import type { Side } from "../sides/side.ts";

/** A broker with its library. */
export interface System {
  readonly name: string;
  readonly target: Target;
  /** The process that is warmed up. */
  readonly client: LoadClient;
  /** A second such process, which gives every state a deadline. */
  readonly deadlineClient?: LoadClient;
  readonly newClient: () => LoadClient;
}

/** The keys that have an event waiting at a restart. They are enough to reach every partition. */
export const FEW_KEYS = 100;

/** A topic of events, which knows the counts that they must give. */
class Input {
  readonly system: System;
  readonly topic: string;
  eventCount = 0;
  readonly #counts: number[] = [];

  constructor(system: System, topic: string) {
    this.system = system;
    this.topic = topic;
  }

  static async create(system: System, running: AsyncDisposableStack): Promise<Input> {
    return new Input(system, running.use(await temporaryTopic(system.target)).name);
  }

  async fill(eventCount: number, keyCount: number): Promise<void> {
    await this.system.client.ask("fill", this.topic, eventCount, keyCount);
    for (let at = 0; at < eventCount; at++) {
      this.#counts[at % keyCount] = (this.#counts[at % keyCount] ?? 0) + 1;
    }
    this.eventCount += eventCount;
  }

  /** Throws unless the group has committed the right count for every key. */
  async verify(group: string): Promise<void> {
    const found = await this.system.client.ask("counts", group, this.#counts.length);
    const key = this.#counts.findIndex((count, at) => found[at] !== count);
    if (key === -1) return;
    const counts = `${found[key]} events of key ${key} instead of ${this.#counts[key]}`;
    throw new Error(`${this.system.name} has counted ${counts}`);
  }
}

/** Fills a topic. Each run counts all of it in a new group. */
export async function countingSide(
  system: System,
  sizes: { readonly events: number; readonly keys: number },
  running: AsyncDisposableStack,
): Promise<Side> {
  const input = await Input.create(system, running);
  await input.fill(sizes.events, sizes.keys);
  const { name, deadlineClient } = system;
  const measure = async (): Promise<Measured> => ({
    ...figuresOf("Counting", await countAll(input, randomUUID())),
    ...(deadlineClient &&
      figuresOf("Counting with deadlines", await countAll(input, randomUUID(), deadlineClient))),
  });
  return { name, measure };
}

async function countAll(input: Input, group: string, client = input.system.client) {
  const { target } = input.system;
  const recordCount = input.eventCount;
  await client.ask("start", group, input.topic, recordCount, recordCount);
  // A busy client answers late, so a meter in this process would miss the first of its CPU time.
  let clientUs = 0;
  const cost = await costOf([], target, async () => {
    const [elapsedMs = 0, cpuUs = 0] = await client.ask("finish");
    clientUs = cpuUs / recordCount;
    return { elapsedMs, recordCount };
  });
  await client.ask("stop");
  await input.verify(group);
  return { ...cost, clientUs };
}

/** Stores a few states in one group and many in another. Each run restarts both. */
export async function restartingSide(
  system: System,
  stateCount: number,
  running: AsyncDisposableStack,
): Promise<Side> {
  const withStates = async (count: number) => {
    const [input, group] = [await Input.create(system, running), randomUUID()];
    await input.fill(count, count);
    await countAll(input, group);
    return () => restart(input, group, `${whole(count)} states`);
  };
  const [restartFew, restartMany] = [await withStates(FEW_KEYS), await withStates(stateCount)];
  const measure = async (): Promise<Measured> => {
    const [few, many] = [await restartFew(), await restartMany()];
    const stateBytes = (many.heapBytes - few.heapBytes) / (stateCount - FEW_KEYS);
    return { ...few.times, ...many.times, "Heap bytes for each state": stateBytes };
  };
  return { name: system.name, measure };
}

/** Continues a group in a new process, as a deployment does. */
async function restart(input: Input, group: string, title: string) {
  await input.fill(FEW_KEYS, FEW_KEYS);
  using client = input.system.newClient();
  // The answer shows that the program is loaded, which Java first has to compile.
  await client.ask("heap");
  await quietMachine();
  const [firstMs = 0] = await client.ask("start", group, input.topic, FEW_KEYS, input.eventCount);
  const [restMs = 0] = await client.ask("finish");
  const [heapBytes = 0] = await client.ask("heap");
  await client.ask("stop");
  await input.verify(group);
  const times = {
    [`${title}, start to first handler, ms`]: firstMs,
    [`${title}, start to commit of all partitions, ms`]: firstMs + restMs,
  };
  return { times, heapBytes };
}
