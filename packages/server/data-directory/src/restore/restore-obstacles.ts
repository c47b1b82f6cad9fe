import type { ErrorCode } from "@stratalog/base";
import { choiceFor } from "./resume/resume-choices.ts";
import { consumerName, type Resumed, type Resumption } from "./resume/resumption.ts";

/** A loss that the operator must accept or avoid before a restore writes anything. */
export interface RestoreObstacle {
  readonly code: ErrorCode;
  readonly message: string;
}

interface PlannedLosses {
  readonly allowsGaps: boolean;
  readonly resumption: Resumption | undefined;
  readonly emptyTopics: readonly string[];
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly missingFromOffset?: number;
    readonly lostObjects?: readonly unknown[];
  }[];
}

/** What keeps a plan from being executed. Each message names the options that settle it. */
export function restoreObstacles(plan: PlannedLosses): readonly RestoreObstacle[] {
  const { allowsGaps, resumption, emptyTopics, partitions } = plan;
  const missing = partitions.filter(({ missingFromOffset }) => missingFromOffset !== undefined);
  // Putting the objects back also settles the choices below, so those are not asked yet.
  if (missing.length > 0 && !allowsGaps) {
    const places = missing.map(({ topic, partition }) => `${topic}/${partition}`).join(", ");
    const message = `objects of ${places} are missing: put them back, or add --allow-gaps to restore the rest`;
    return [{ code: "STORAGE_DAMAGED", message }];
  }
  if (resumption === undefined) return [];
  // The gaps of an earlier restore were decided then.
  const incomplete = partitions.filter(
    (one) => (one.missingFromOffset ?? one.lostObjects) !== undefined,
  );
  const lostTopics = [...new Set([...emptyTopics, ...incomplete.map(({ topic }) => topic)])];
  const { consumers } = resumption;
  const unverified = consumers.filter(({ from }) => from === "unverified");
  const undecided = consumers.filter(
    ({ from, name }) => from === "verified" && choiceFor(resumption, name) === undefined,
  );
  const messages = [
    unverified.length > 0 &&
      `work may be skipped: no backup shows that the output of ${namesOf(unverified)} is ` +
        "restored. For each, add --rewind NAME to process all records again, or --keep-newest " +
        "NAME to accept that. '*' stands for all others",
    lostTopics.length > 0 &&
      undecided.length > 0 &&
      `lost output in ${lostTopics.join(", ")} is not written again by ${namesOf(undecided)}. ` +
        "For each, add --rewind NAME if it writes there, --resume NAME if it writes to other " +
        "topics, or --keep-newest NAME if it writes to none. '*' stands for all others",
  ];
  return messages.flatMap((message) => (message ? { code: "INVALID_REQUEST", message } : []));
}

function namesOf(consumers: readonly Resumed[]): string {
  return consumers.map(consumerName).join(", ");
}
