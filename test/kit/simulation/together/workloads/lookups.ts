import { CodedError } from "@stratalog/base";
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
    const got = await read(log, process, target, { from: { offset }, to });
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
  const got = await read(log, process, target, { from: { timestamp }, to });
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

async function read(
  log: Stratalog,
  { world, instance }: ClientProcess,
  { topic, partition }: Written,
  { from, to }: Required<Pick<ReplayOptions, "from">> & { readonly to: number },
): Promise<readonly Written[]> {
  const [sinceMs, bufferBytes] = [world.nowMs, world.dice.pick(BUFFER_SIZES)];
  const range = { topic: topic.name, partitions: [partition], from, to: { offset: to } };
  const got: Written[] = [];
  for await (const record of log.replay({ ...range, bufferBytes })) {
    must(record.offset < to, `${instance} reads to offset ${to}, and gets ${record.offset}`);
    got.push(Ledger.of(world).onRead(record, instance, sinceMs));
  }
  return got;
}
