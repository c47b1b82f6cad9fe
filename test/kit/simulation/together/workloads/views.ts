import { type MaterializedView, MemorySnapshotStore } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** A live view, which resumes from its snapshots, comes to have the newest event of each key. */
export const views: Workload<SharedTopic> = {
  open: (simulation, topics) => {
    const { world } = simulation;
    const [ledger, topic] = [Ledger.of(world), world.dice.pick(topics)];
    // A view cannot resume once retention has deleted the records behind its snapshot.
    const saved = topic.has("retention") ? undefined : new MemorySnapshotStore();
    // The SDK takes turns at a store object, so each process has its own: a killed one never ends its turn.
    const snapshots = () =>
      saved && {
        name: "view",
        store: {
          load: saved.load.bind(saved),
          save: saved.save.bind(saved),
          clear: saved.clear.bind(saved),
        },
        snapshotEvery: 5,
      };
    let view: MaterializedView<number> | undefined;
    simulation.reader("view", async (process) => {
      view = await process.sdk().materialize<number>({
        topic: topic.name,
        from: "earliest",
        follow: true,
        ...snapshots(),
        fold: (before = -1, read) => {
          const record = ledger.onRead(read, process.instance);
          must(
            Number(read.offset) > before,
            `a view folds ${describe(record)} after offset ${before}`,
          );
          world.coverage.add("fold of a view");
          return record.kind === "event" ? record.offset : undefined;
        },
      });
      await view.closed;
    });
    const behind = (): readonly string[] => {
      const newest = new Map(ledger.stored(topic).map((record) => [record.key, record]));
      return [...newest].flatMap(([key, record]) => {
        const [state, isEvent] = [view?.get(key), record.kind === "event"];
        const isRight =
          state === undefined ? !isEvent || ledger.mayLack(record) : state === record.offset;
        return isRight ? [] : `the view has ${state} instead of ${describe(record)}`;
      });
    };
    return { behind };
  },
};
