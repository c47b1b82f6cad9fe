import { json, nonNull } from "@stratalog/client";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import { ACCOUNT_SNAPSHOTS, ACCOUNTS } from "../versions.ts";
import { applied, foreignFolds, type Reader } from "./reader.ts";

/** An event stream that loads its entities from snapshots, and follows all of them. */
export function streamReader(scene: Scene): Reader {
  const model = scene.topic(ACCOUNTS);
  return {
    name: "the stream",
    start(log, version) {
      const obligation = new Obligation(scene, "begins with what is left");
      const stream = log.stream({
        topic: ACCOUNTS,
        value: nonNull(json<number>()),
        initial: (): number[] => [],
        fold: version.fold,
        snapshots: { topic: ACCOUNT_SNAPSHOTS },
        snapshotEvery: 2,
      });
      const followed = new Map<string, readonly number[]>();
      const follow = async (): Promise<void> => {
        for await (const item of stream.follow()) {
          if (item.kind === "event")
            followed.set(item.key, applied(followed.get(item.key), item.event));
        }
      };
      const loadAll = async (): Promise<ReadonlyMap<string, readonly number[]>> => {
        const loaded = new Map<string, readonly number[]>();
        for (const key of new Set(model.sent.map((record) => record.key)))
          loaded.set(key, (await stream.load(key)).state);
        return loaded;
      };
      return {
        ended: follow(),
        async problems() {
          const behind = obligation.problems([ACCOUNTS], (key) => followed.get(key));
          if (behind.length > 0) return behind.map((problem) => `follows and ${problem}`);
          const loaded = await loadAll();
          return [
            ...obligation.problems([ACCOUNTS], (key) => loaded.get(key)?.map(Math.abs)),
            ...foreignFolds(loaded.values(), version),
          ];
        },
        // A load folds the events that are left at its own time, so it never needs older ones.
        fulfil: () => {},
      };
    },
    recover: (error) => Promise.reject(error),
  };
}
