import { shape, type Shaped } from "@stratalog/base";

const count = shape.integer(0);

const resumedShape = shape.exact({
  kind: shape.oneOf(["group", "queue"]),
  name: shape.text,
  /** A queue's name is unique only within its topic. */
  topic: shape.optional(shape.text),
  /**
   * verified: a point whose archived output is restored. unverified: the newest backup, because no
   * such point is known. start, newest: as the operator chose.
   */
  from: shape.oneOf(["verified", "unverified", "start", "newest"]),
  /** The restored records that it will process. Offsets without a record are counted too. */
  pendingCount: count,
  /** Those of them that were finished according to the newest backup. */
  repeatedCount: count,
  /** Records whose output may be lost, and which cannot be repeated because they were deleted. */
  deletedCount: count,
  /** The group commits its offsets in transactions, as a `transform` does. */
  isTransactional: shape.optional(shape.flag),
  /** Finished records that are not restored. It processes them again if they are sent again. */
  lostCount: shape.optional(count),
  /** The restored records of a group's topics in the partitions where it has no offset. */
  uncommittedCount: shape.optional(count),
  /** Topics that may lack what the group sent outside the transactions that it does not repeat. */
  unverifiedTopics: shape.optional(shape.list(shape.text)),
  /**
   * Whether results may exist twice. expected: the fields here give a reason. possible: only if the
   * repeated work of others writes to its input in a way that no backup shows.
   */
  repeats: shape.optional(shape.oneOf(["expected", "possible"])),
  /** The groups that repeat work, and whose transactions are known to write to its input. */
  repeatsAfter: shape.optional(shape.list(shape.text)),
});

/** Where the groups and queues of a restored cluster resume. */
export const resumptionShape = shape.exact({
  consumers: shape.list(resumedShape),
  /** The topics whose last records were not uploaded, and so cause the repeats. */
  laggingTopics: shape.list(shape.text),
  /** The operator's choices, sorted. */
  rewind: shape.list(shape.text),
  keepNewest: shape.list(shape.text),
  resume: shape.optional(shape.list(shape.text)),
});

export type Resumed = Shaped<typeof resumedShape>;
export type Resumption = Shaped<typeof resumptionShape>;
export type WorkCounts = Readonly<
  Record<"pendingCount" | "repeatedCount" | "deletedCount" | "lostCount", number>
>;

/** A group or queue in messages. */
export function consumerName({ kind, name, topic = name }: Resumed): string {
  return `${kind} ${name}${topic === name ? "" : ` on ${topic}`}`;
}

export function totalWork(counts: readonly WorkCounts[]): WorkCounts {
  const sum = (field: keyof WorkCounts) => counts.reduce((total, one) => total + one[field], 0);
  return {
    pendingCount: sum("pendingCount"),
    repeatedCount: sum("repeatedCount"),
    deletedCount: sum("deletedCount"),
    lostCount: sum("lostCount"),
  };
}
