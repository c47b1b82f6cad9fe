import { generationPrefixes } from "@stratalog/archive";
import { type BrokerId, type GroupNumber, groupNumber, messageOf, shape } from "@stratalog/base";
import { storedTopics } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { ReplicaArchives } from "../archive/replica-archives.ts";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { LocalBroker } from "../local-broker.ts";
import { askAllBrokers } from "./ask-all-brokers.ts";
import type { ErasureWait } from "./erasure-waits.ts";

const ASK_TIMEOUT_MS = 5_000;
/** The leader lists all objects of the partition. */
const LISTING_TIMEOUT_MS = 30_000;
const groupShape = shape.converted(shape.integer(0), groupNumber, "a group");
const names = shape.list(shape.text);

/** Asks a broker which of its uploads for a partition may still arrive. */
const UPLOADS = declareCall({
  method: "erasure.uploads",
  callers: "members",
  request: jsonBody(shape.object({ group: groupShape })),
  answer: jsonBody(shape.object({ unsettled: names, wasArchived: shape.flag, leads: shape.flag })),
});

/** Asks a partition's leader why the archive may still have erased records. */
const OBJECTS = declareCall({
  method: "erasure.objects",
  callers: "members",
  request: jsonBody(
    shape.object({ group: groupShape, offset: shape.integer(0), unsettled: names }),
  ),
  answer: jsonBody(shape.object({ wait: shape.optional(shape.text) })),
});

/** Where a broker's archives are. */
export interface ErasedArchives {
  readonly archive: Pick<ReplicaArchives, "bucket">;
  readonly replicas: { runningReplica(group: GroupNumber): RunningReplica | undefined };
}

/** Finds out whether the archive still has records that an erasure mark removes. */
export class ArchiveErasureCheck {
  readonly #local: LocalBroker;
  readonly #archives: () => ErasedArchives;

  constructor(local: LocalBroker, archives: () => ErasedArchives) {
    this.#local = local;
    this.#archives = archives;
    UPLOADS.serve(local.calls, ({ group }) => Promise.resolve(this.#uploads(group)));
    OBJECTS.serve(local.calls, (request) => this.#objects(request));
  }

  /**
   * Call it once no replica has the records any more. An upload that has them is then either
   * unsettled when its broker is asked, or in the listing that follows.
   */
  async waitsFor(group: GroupNumber, offset: number): Promise<readonly ErasureWait[]> {
    const { calls, brokerId: self } = this.#local;
    const answers = await askAllBrokers(this.#local, async (broker) => {
      const asked = { timeoutMs: ASK_TIMEOUT_MS };
      const uploads =
        broker === self ? this.#uploads(group) : await UPLOADS.ask(calls, broker, { group }, asked);
      return { broker, ...uploads };
    });
    const silent = [...answers].flatMap(([broker, answer]) =>
      typeof answer === "string" ? [cannotConfirm("broker", broker, answer)] : [],
    );
    const reports = [...answers.values()].filter((answer) => typeof answer !== "string");
    if (silent.length > 0 || !reports.some(({ wasArchived }) => wasArchived)) return silent;
    const leader = reports.find(({ leads, wasArchived }) => leads && wasArchived)?.broker;
    if (leader === undefined) {
      const message = "the archive cannot be checked while the partition has no leader";
      return [{ kind: "archive", brokerId: undefined, message }];
    }
    const request = { group, offset, unsettled: reports.flatMap(({ unsettled }) => unsettled) };
    try {
      const { wait } = await (leader === self
        ? this.#objects(request)
        : OBJECTS.ask(calls, leader, request, { timeoutMs: LISTING_TIMEOUT_MS }));
      return wait === undefined ? [] : [{ kind: "archive", brokerId: leader, message: wait }];
    } catch (error) {
      return [cannotConfirm("archive", leader, messageOf(error))];
    }
  }

  /** A broker's uploads outlive its replica, so the metadata names their folders. */
  #uploads(group: GroupNumber) {
    const { archive, replicas } = this.#archives();
    const [bucket, running] = [archive.bucket, replicas.runningReplica(group)];
    const places = storedTopics(this.#local.view.image).flatMap(({ topicId, partitions }) =>
      partitions
        .filter((each) => each.group === group)
        .map(({ partition }) => ({ topicId, partition })),
    );
    const unsettled = places.flatMap(
      (place) => bucket?.unsettled.namesUnder(generationPrefixes(bucket.clusterId, place)) ?? [],
    );
    const wasArchived = running?.replica.archive?.wasArchived === true;
    return { unsettled, wasArchived, leads: running?.group.isLeaderReady === true };
  }

  async #objects(request: { group: GroupNumber; offset: number; unsettled: readonly string[] }) {
    const archive = this.#archives().replicas.runningReplica(request.group)?.replica.archive;
    if (archive?.wasArchived !== true) throw new Error("its replica has just changed");
    const wait = await archive.erasureWait(request.offset, request.unsettled);
    return wait === undefined ? {} : { wait };
  }
}

function cannotConfirm(kind: ErasureWait["kind"], broker: BrokerId, reason: string): ErasureWait {
  const message = `broker ${broker} cannot confirm for the archive: ${reason}`;
  return { kind, brokerId: broker, message };
}
