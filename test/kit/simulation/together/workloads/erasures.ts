import type { DeleteResult, Stratalog } from "@stratalog/client";
import { SecretSearch } from "../../erasure/secret-search.ts";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** A confirmation waits for a minute after an upload that a change of leader has interrupted. */
const PATIENCE_MS = 120_000;

/** Erases keys. Each erasure is confirmed, and from then on no disk or object has its events. */
export const erasures: Workload<SharedTopic> = {
  canUse: (topic) => topic.has("erasure"),
  open: (simulation, topics) => {
    const { world, ending } = simulation;
    const [ledger, { cluster, dice }] = [Ledger.of(world), world];
    const isErased = (serial: number): boolean => ledger.get(serial)?.erasedMs !== undefined;
    const search = new SecretSearch(cluster, world.bucket, isErased);
    const receipts = new Map<Written, DeleteResult>();

    /** Asks about the open erasures, and says what the first unconfirmed one waits for. */
    const confirm = async (log: Stratalog): Promise<readonly string[]> => {
      for (const [mark, receipt] of receipts) {
        const { waitsFor } = await log.admin().describeErasure(receipt);
        if (waitsFor.length > 0)
          return waitsFor.map(({ message }) => `${describe(mark)}: ${message}`);
        // No broker can erase from a copy of a disk, so this is asked again once that is put back.
        if (simulation.faults.rollback.isPreparing)
          return ["a copy of a disk may have the records"];
        cluster.note(`${describe(mark)} is confirmed`);
        receipts.delete(mark);
        for (const record of ledger.stored(mark.topic)) {
          if (
            record.key !== mark.key ||
            record.kind === "mark" ||
            record.offset > Number(mark.offset)
          )
            continue;
          record.erasedMs ??= world.nowMs;
          mark.topic.acted.add("erasure");
        }
        search.searchAll();
      }
      return [];
    };
    const calls = repeatCalls(simulation, "erasures", (log, { instance }) => {
      const producer = { deliveryTimeoutMs: 5_000 };
      const streams = topics.map((topic) => ({
        topic,
        stream: log.stream({ topic: topic.name, producer }),
      }));
      return async () => {
        const { topic, stream } = dice.pick(streams);
        if (!topic.isOn("erasure") || !dice.oneIn(3)) {
          await confirm(log);
          return;
        }
        const mark = ledger.draw(topic, undefined, "mark");
        const erasing = stream.delete(mark.key, {
          erase: true,
          expected: "any",
          headers: mark.headers,
        });
        const receipt = await ledger.writing([mark], erasing);
        ledger.onStored(mark, Number(receipt.offset), instance);
        receipts.set(mark, receipt);
      };
    });
    const check = async (): Promise<void> => {
      const log = simulation.process("judge").sdk();
      await ending.reach(() => confirm(log), PATIENCE_MS);
      search.searchAll();
    };
    return { ...calls, watch: () => search.watch(), check };
  },
};
