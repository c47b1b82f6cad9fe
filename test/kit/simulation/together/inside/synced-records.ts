import { must } from "@stratalog/simulator";
import { layersOf } from "../../../observers/zstd-frames.ts";
import { secretOf } from "../../erasure/secret-search.ts";
import type { Workload } from "../../runner/simulation.ts";
import { nameOf } from "../../runner/world.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

const LOSSES = ["replaced disk", "rolled-back disk", "damaged frame"];

/**
 * From the moment at which a client learns of an event, a power cut would leave it on a majority of
 * its replicas. This searches the synced bytes of the disks, and so needs no lucky crash.
 */
export const syncedRecords: Workload<SharedTopic> = {
  open: ({ world }, topics) => {
    const [ledger, { cluster, coverage }] = [Ledger.of(world), world];
    const watched = new Set<Written>();
    /** The offset below which a replica has left its records to the archive, by partition. */
    const localStarts = new Map(
      topics
        .flatMap((topic) => (topic.has("archive") ? world.places(topic.name) : []))
        .map((place) => [nameOf(place), 0]),
    );
    const mayBeGone = (record: Written): boolean => {
      const localStart = localStarts.get(nameOf({ ...record, topic: record.topic.name })) ?? 0;
      return Number(record.offset) < localStart || ledger.mayLack(record);
    };
    const check = (records: Iterable<Written>): void => {
      const hasLostCopies = LOSSES.some((loss) => coverage.has(loss));
      const neededCount = hasLostCopies || cluster.founderCount === 1 ? 1 : 2;
      const disks = cluster.machines.map(({ id }) =>
        cluster
          .diskOf(id)
          .fileSystem.syncedContents()
          .map(({ buffer, byteOffset, length }) => Buffer.from(buffer, byteOffset, length)),
      );
      let opened: typeof disks | undefined;
      for (const record of records) {
        const text = Buffer.from(secretOf(record.serial));
        const countIn = (all: typeof disks): number =>
          all.filter((files) => files.some((file) => file.includes(text))).length;
        // Most checks are for a new record, which is found without the cost of decompression.
        if (countIn(disks) >= neededCount) continue;
        const count = countIn((opened ??= disks.map((files) => files.flatMap(layersOf))));
        if (count >= neededCount) continue;
        must(
          mayBeGone(record),
          `a client knows ${describe(record)}, but ${count} disks have synced it`,
        );
        watched.delete(record);
      }
    };
    ledger.onLearned = (record) => {
      if (record.kind !== "event") return;
      watched.add(record);
      check([record]);
    };
    let tickCount = 0;
    return {
      watch: () => {
        for (const name of localStarts.keys()) {
          for (const { log } of cluster.replicasOf(name).values()) {
            localStarts.set(name, Math.max(localStarts.get(name) ?? 0, log.logStartOffset));
          }
        }
      },
      tick: () => {
        if (++tickCount % 5 === 0) check(watched);
      },
      check: () => check(watched),
    };
  },
};
