import { CodedError } from "@stratalog/base";
import { type MaterializedView, MemorySnapshotStore, type Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import type { Version } from "../versions.ts";
import { foreignFolds, type Reader, type Reading, SERDES } from "./reader.ts";

/** The options in which the service's views differ. */
interface ViewOptions {
  readonly topic: string;
  readonly from?: "earliest";
  readonly store?: MemorySnapshotStore;
  readonly name?: string;
  readonly snapshotEvery?: number;
}

/** A live view that reads its whole topic at each start. */
export function plainViewReader(scene: Scene, topic: string): Reader {
  const model = scene.topic(topic);
  let options: ViewOptions = { topic };
  return {
    name: "the view",
    start(log, version) {
      const obligation = new Obligation(scene);
      // With a retention or compaction of its own, a topic loses records by choice.
      if (model.retention.wasEverSet || model.isCompacted || options.from !== undefined)
        obligation.excuse(topic);
      return openView(scene, { log, version, obligation }, options);
    },
    async recover(error) {
      await new Obligation(scene).explain(error);
      const needsAll = !model.retention.isSet && options.from === undefined;
      const { message } = CodedError.from(error);
      must(needsAll && model.deletedSerial > 0, `no operator has deleted its records: ${message}`);
      options = { topic, from: "earliest" };
    },
  };
}

/** A live view that resumes from a snapshot. */
export function savedViewReader(scene: Scene, topic: string): Reader {
  const obligation = new Obligation(scene);
  let options: ViewOptions & { readonly name: string } = { topic, name: "view" };
  let disk = new MemorySnapshotStore();
  return {
    name: "the view with snapshots",
    start(log, version) {
      // A view of a compacted topic rebuilds itself when it has missed a tombstone.
      if (scene.topic(topic).isCompacted) obligation.excuse(topic);
      // Each process has a store of its own, copied from the one that last started or ended.
      const store = new MemorySnapshotStore();
      const copied = copySnapshot(options.name, disk, store);
      disk = store;
      const saving = { ...options, store, snapshotEvery: 1 };
      const reading = openView(scene, { log, version, obligation }, saving, copied);
      return { ...reading, ended: reading.ended.finally(() => (disk = store)) };
    },
    async recover(error) {
      await obligation.explain(error);
      options = { topic, name: `${options.name}-again`, from: "earliest" };
      obligation.excuse(topic);
    },
  };
}

function openView(
  scene: Scene,
  { log, version, obligation }: { log: Stratalog; version: Version; obligation: Obligation },
  options: ViewOptions,
  isReady = Promise.resolve(),
): Reading {
  const { topic } = options;
  let view: MaterializedView<readonly number[]> | undefined;
  const follow = async (): Promise<void> => {
    await isReady;
    view = await log.materialize({ ...SERDES, ...options, fold: version.viewFold, follow: true });
    await view.closed;
  };
  const problems = (): readonly string[] => {
    if (view === undefined) return ["has not started"];
    const states = new Map(view);
    // A snapshot that is the only copy of deleted records is used whichever fold has made it.
    const isOnlyCopy = options.store && scene.topic(topic).sent.some((one) => scene.isDeleted(one));
    return [
      ...obligation.problems([topic], (key) => states.get(key)?.map(Math.abs)),
      ...(isOnlyCopy === true ? [] : foreignFolds(states.values(), version)),
    ];
  };
  return { ended: follow(), problems, fulfil: () => obligation.fulfil([topic]) };
}

async function copySnapshot(name: string, from: MemorySnapshotStore, to: MemorySnapshotStore) {
  const snapshot = await from.load(name);
  if (snapshot === undefined) return;
  const put = await Array.fromAsync(snapshot.states);
  await to.save(name, { header: snapshot.header, put, delete: [] });
}
