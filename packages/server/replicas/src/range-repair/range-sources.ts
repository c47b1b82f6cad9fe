import { type BrokerId, CodedError } from "@stratalog/base";
import { type LentFrames, type RangeRequest, type RangeSource } from "@stratalog/log-store";
import { joiningReplicas, placedReplicas } from "@stratalog/metadata";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { LEND_RANGE } from "./range-call.ts";

/** The source may have to read a whole segment first, if it finds damage of its own. */
const CALL_TIMEOUT_MS = 30_000;

/** Lends this broker's intact entries to the other replicas of their partitions. */
export function serveRanges(
  { brokerId, calls, logs }: LocalBroker,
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
    const { isDamageDeleted } = repairer;
    return { ...lent, isDamaged: repairer.isNeeded, ...(isDamageDeleted && { isDamageDeleted }) };
  });
}

/** Another replica, during one attempt to repair a log. */
export class PeerSource implements RangeSource {
  readonly broker: BrokerId;
  readonly name: string;
  /** Whether it has answered the last request. */
  hasAnswered = false;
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
    this.hasAnswered = false;
    this.isIntact = false;
    this.isDamageDeleted = false;
    if (!isUp(this.broker)) throw new CodedError("BROKER_NOT_AVAILABLE", "it is down");
    const { group } = this.#asker.group;
    const asked = { ...request, group, replicaEpoch: logs.view(group).descriptor.replicaEpoch };
    const answer = await LEND_RANGE.ask(calls, this.broker, asked, { timeoutMs: CALL_TIMEOUT_MS });
    this.hasAnswered = true;
    this.isIntact = answer.frames.length > 0 && !answer.isDamaged;
    this.isDamageDeleted = answer.isDamageDeleted === true;
    return answer;
  }
}
