import { BatchBuilder } from "@stratalog/record-batch";
import type { Answer, Visitor } from "./visitor.ts";

/**
 * The rights that each kind of request takes. They are written here and not read from the product.
 * Requests of all protocols share a rule, so the protocols must agree in every cell.
 */
export const RULES = {
  public: [],
  anyUser: [],
  write: ["write topic"],
  /** The right on any one topic is enough. */
  writeAny: ["write topic"],
  read: ["read topic"],
  readAndWrite: ["write topic", "read topic"],
  seeTopic: ["describe topic"],
  manageTopic: ["manage topic"],
  consume: ["read group", "read topic"],
  /**
   * The one difference between the protocols. Classic members assign partitions themselves, and
   * their subscriptions are opaque bytes. As in Kafka, topics are checked at the fetch and commit.
   */
  classicMember: ["read group"],
  seeGroup: ["describe group"],
  seeOffsets: ["describe group", "describe topic"],
  /** The right to write to the topic is enough too. */
  seeSchedules: ["describe group", "describe topic"],
  manageGroup: ["manage group"],
  deleteOffsets: ["manage group", "read topic"],
  transact: ["write transaction"],
  transactTopic: ["write transaction", "write topic"],
  transactGroup: ["write transaction", "read group"],
  transactOffsets: ["write transaction", "read group", "read topic"],
  seeTransaction: ["describe transaction"],
  seeCluster: ["describe cluster"],
  administer: ["manage cluster"],
} as const;
export type Rule = keyof typeof RULES;

/** A topic, a group, a transactional id and a user share one name, so that a wrong check shows. */
export interface Subject {
  readonly name: string;
  readonly topicId: string;
}

/** What tells a served request from others. Without any field it is answered without an error. */
export interface Traits {
  /** The error that it meets after the check. Callers without the right must not get that far. */
  readonly meets?: string;
  /** Replaces `meets` in the first version of a Kafka API. */
  readonly firstVersionMeets?: string;
  /** It is refused by leaving the subject out. */
  readonly lists?: true;
  /** Its answer has no place for an error, and is empty without the right. */
  readonly isSilent?: boolean;
  /** It deletes the subject or its offsets. */
  readonly deletes?: true;
}

export type Row<Request> = readonly [Rule, Request, Traits?];
export type Rows<Request> = readonly [Row<Request>, ...Row<Request>[]];

/** One request at one listener. */
export interface Question extends Traits {
  readonly title: string;
  readonly rule: Rule;
  ask(visitor: Visitor): Promise<Answer>;
}

/** A valid batch of one record. */
export function oneRecord(): Uint8Array {
  const builder = new BatchBuilder();
  builder.append({ key: null, value: Buffer.from("one"), timestampMs: Date.now() });
  return builder.build();
}
