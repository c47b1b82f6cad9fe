import { CodedError, present } from "@stratalog/base";
import type { ReplayOptions, Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";
import { BUFFER_SIZES } from "./replays.ts";

const LAST_LOOKUPS = 8;

/**
 * Reads short ranges that begin at the offset or the time of any record. A broker whose clock is
 * behind may pass over records from its future, so lookups by time need true clocks.
 */
export function lookups(hasTrueClocks: boolean): Workload<SharedTopic> {
  return {
    open: (simulation, topics) => {
      const [ledger, { dice }] = [Ledger.of(simulation.world), simulation.world];
      const lookUpAny = async (log: Stratalog, process: ClientProcess): Promise<void> => {
        const stored = ledger.stored(dice.pick(topics));
        if (stored.length === 0) return;
        const target = dice.pick(stored);
        const isByTime = hasTrueClocks && target.timestamp !== undefined && !dice.oneIn(3);
        await (isByTime ? lookUpTime : lookUpOffset)(log, process, target);
        if (isByTime) await selectTimes(log, process, target);
      };
      const check = async (): Promise<void> => {
        const process = simulation.process("judge");
        const log = process.sdk();
        for (let count = 0; count < LAST_LOOKUPS; count++) {
          await simulation.ending.reach(() => lookUpAny(log, process).then(() => []));
        }
      };
      const calls =
        dice.oneIn(2) &&
        repeatCalls(simulation, "lookups", (log, process) => () => lookUpAny(log, process));
      return { ...calls, check };
    },
  };
}

async function lookUpOffset(
  log: Stratalog,
  process: ClientProcess,
  target: Written,
): Promise<void> {
  const { world, instance } = process;
  const [ledger, { topic, partition, offset = 0 }] = [Ledger.of(world), target];
  const to = Math.min(offset + 1 + world.dice.below(10), ledger.end(topic, partition));
  try {
    const got = await read(log, process, target, { from: { offset }, to: { offset: to } });
    ledger.onRange({ topic, partition, from: offset, to }, got, instance);
    world.coverage.add("lookup by offset");
  } catch (error) {
    if (!CodedError.is(error) || error.code !== "OFFSET_OUT_OF_RANGE") throw error;
    must(
      ledger.mayLack(target) || topic.has("compaction"),
      `${describe(target)}: ${error.message}`,
    );
  }
}

async function lookUpTime(log: Stratalog, process: ClientProcess, target: Written): Promise<void> {
  const { world, instance } = process;
  const [ledger, { topic, partition, offset = 0 }] = [Ledger.of(world), target];
  const [timestamp, to] = [Number(target.timestamp) - world.dice.pick([0, 0, 1]), offset + 1];
  const at = { timestamp: new Date(timestamp) };
  const [found] = await log.admin().listOffsets({ topic: topic.name, partitions: [partition], at });
  const start = present(found, "an offset");
  const got = await unlessDeleted(
    target,
    read(log, process, target, { from: { offset: start.offset }, to: { offset: to } }),
  );
  if (got === undefined) return;
  const from = got[0]?.offset ?? to;
  const who = `${instance}, which looks for the time ${timestamp},`;
  ledger.onRange({ topic, partition, from, to }, got, who);
  // The lookup may also find a record that no reader gets, such as an aborted one.
  const matches = ledger
    .sent(topic, partition)
    .filter((each) => (each.timestamp ?? Infinity) >= timestamp && (each.offset ?? 0) <= from);
  must(matches.length > 0, `${who} begins too early, at offset ${from}`);
  for (const match of matches) {
    if (match.outcome !== "stored" || match.timestamp === undefined || match.offset === from)
      continue;
    must(ledger.mayLack(match), `${who} has skipped ${describe(match)}`);
  }
  world.coverage.add("lookup by time");
}

/** A replay between two times has every record of those times that is left, and no other. */
async function selectTimes(log: Stratalog, process: ClientProcess, target: Written): Promise<void> {
  const { world, instance } = process;
  const [ledger, { topic, partition }] = [Ledger.of(world), target];
  const fromMs = Number(target.timestamp) - world.dice.pick([0, 1, 200]);
  const toMs = Number(target.timestamp) + world.dice.pick([1, 200]);
  const isWithin = ({ timestamp = -1 }: Written) => timestamp >= fromMs && timestamp < toMs;
  const wanted = ledger
    .stored(topic)
    .filter((each) => each.partition === partition && isWithin(each));
  const range = { from: { timestamp: new Date(fromMs) }, to: { timestamp: new Date(toMs) } };
  const got = await unlessDeleted(target, read(log, process, target, range));
  if (got === undefined) return;
  const who = `${instance}, which reads the times from ${fromMs} to ${toMs},`;
  for (const each of got)
    must(each.timestamp === undefined || isWithin(each), `${who} gets ${describe(each)}`);
  for (const each of wanted) {
    must(got.includes(each) || ledger.mayLack(each), `${who} lacks ${describe(each)}`);
  }
  world.coverage.add("replay between two times");
}

async function unlessDeleted<T>({ topic }: Written, reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    const isOutOfRange = CodedError.is(error) && error.code === "OFFSET_OUT_OF_RANGE";
    if (isOutOfRange && topic.has("retention")) return undefined;
    if (isOutOfRange && topic.has("compaction") && error.message.includes("tombstones"))
      return undefined;
    throw error;
  }
}

async function read(
  log: Stratalog,
  { world, instance }: ClientProcess,
  { topic, partition }: Written,
  { from, to }: Required<Pick<ReplayOptions, "from" | "to">>,
): Promise<readonly Written[]> {
  const [sinceMs, bufferBytes] = [world.nowMs, world.dice.pick(BUFFER_SIZES)];
  const range = { topic: topic.name, partitions: [partition], from, to };
  const endOffset = typeof to === "object" && "offset" in to ? to.offset : Infinity;
  const got: Written[] = [];
  for await (const record of log.replay({ ...range, bufferBytes })) {
    must(
      record.offset < endOffset,
      `${instance} reads to offset ${endOffset}, and gets ${record.offset}`,
    );
    got.push(Ledger.of(world).onRead(record, instance, sinceMs));
  }
  return got;
}
