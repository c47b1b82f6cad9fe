import { type BrokerId, CodedError } from "@stratalog/base";
import {
  framesOfBatches,
  type LentFrames,
  type RangeRequest,
  type RangeSource,
} from "@stratalog/log-store";
import { joiningReplicas, LEVEL, placedReplicas } from "@stratalog/metadata";
import type { ArchiveChecks } from "@stratalog/partition";
import { baseOffsetOf } from "@stratalog/record-batch";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { LEND_RANGE } from "./range-call.ts";

/** The source may have to read a whole segment first, if it finds damage of its own. */
const CALL_TIMEOUT_MS = 30_000;
/** The archive's batches only make frames all at once. */
const ARCHIVED_BYTES_MAX = 64 * 1024 * 1024;

/** Lends this broker's intact entries to the other replicas of their partitions. */
export function serveRanges(
  { brokerId, calls, logs, view }: LocalBroker,
  replicas: Pick<ReplicaRegistry, "runningReplica">,
): void {
  LEND_RANGE.serve(calls, async ({ group, replicaEpoch, ...request }, from) => {
    const [running, repairer] = [replicas.runningReplica(group), logs.repairers.of(group)];
    if (running === undefined || repairer === undefined) {
      throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", "it has no running replica");
    }
    // As for a copy: a replica that missed its own removal may have values that were deleted since.
    const placed = placedReplicas(running.wanted.partition);
    if (!placed.some((one) => one.brokerId === from && one.replicaEpoch === replicaEpoch)) {
      throw new CodedError("BROKER_NOT_AVAILABLE", "it does not know this replica yet");
    }
    const lent = await repairer.lend(request);
    if (joiningReplicas(running.wanted.partition).some((one) => one.brokerId === brokerId)) {
      return { ...lent, isDamaged: true };
    }
    const isDamageDeleted =
      repairer.isDamageDeleted && view.image.featureLevel >= LEVEL.deletedDamage;
    return { ...lent, isDamaged: repairer.isNeeded, ...(isDamageDeleted && { isDamageDeleted }) };
  });
}

/** Another replica, during one attempt to repair a log. */
export class PeerSource implements RangeSource {
  readonly broker: BrokerId;
  readonly name: string;
  /** Whether it has answered with frames, and knows of no damage in its own log. */
  isIntact = false;
  /** Whether it has answered that all its damage is among deleted records. */
  isDamageDeleted = false;
  readonly #local: LocalBroker;
  readonly #asker: RunningReplica;

  constructor(local: LocalBroker, asker: RunningReplica, broker: BrokerId) {
    this.broker = broker;
    this.name = `broker ${broker}`;
    this.#local = local;
    this.#asker = asker;
  }

  async fetch(request: RangeRequest): Promise<LentFrames> {
    const { calls, logs, isUp } = this.#local;
    this.isIntact = false;
    this.isDamageDeleted = false;
    if (!isUp(this.broker)) throw new CodedError("BROKER_NOT_AVAILABLE", "it is down");
    const { group } = this.#asker.group;
    const asked = { ...request, group, replicaEpoch: logs.view(group).descriptor.replicaEpoch };
    const answer = await LEND_RANGE.ask(calls, this.broker, asked, { timeoutMs: CALL_TIMEOUT_MS });
    this.isIntact = answer.frames.length > 0 && !answer.isDamaged;
    this.isDamageDeleted = answer.isDamageDeleted === true;
    return answer;
  }
}

/** The archive of a topic that is not compacted. It has record batches, but no other entries. */
export function archiveSource(archive: ArchiveChecks): RangeSource {
  return {
    name: "the archive",
    async fetch(request) {
      const batches: Uint8Array[] = [];
      const endOffset = request.toOffset;
      let [fromOffset, maxBytes] = [request.fromOffset, ARCHIVED_BYTES_MAX];
      while (fromOffset < endOffset && maxBytes > 0) {
        const read = await archive.read({ fromOffset, endOffset, maxBytes });
        if (read?.kind !== "batches" || read.bytes === 0) break;
        // The batches are views of the archive's cache, and go on to the end of a block.
        for (const batch of read.batches) {
          if (baseOffsetOf(batch, 0) < endOffset) batches.push(new Uint8Array(batch));
        }
        read.release?.();
        [fromOffset, maxBytes] = [read.nextOffset, maxBytes - read.bytes];
      }
      const frames = framesOfBatches(request, batches);
      const removed = { tombstonesRemovedBelow: 0, endsRemovedBelow: 0 };
      return { frames, cleanOffset: 0, erasedOffset: 0, ...removed };
    },
  };
}
