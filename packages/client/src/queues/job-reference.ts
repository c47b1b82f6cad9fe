import { CodedError } from "@stratalog/base";
import type { JobPlace as WirePlace } from "@stratalog/protocol";
import { flag, wholeNumberFrom } from "../core/options/option-kind.ts";
import { type Origin, originIn } from "../core/origin.ts";
import { changeCall, readCall } from "../admin/admin-options.ts";
import type { AdminCallOptions, AdminChangeOptions } from "../admin/admin-types.ts";
import { wirePlace } from "./job-filter.ts";
import type { JobPlace } from "./queue-types.ts";

/** Identifies a job by its key, in a queue with `unique: "key"`. */
export interface JobByKey<Key = Uint8Array> {
  /** The key, as you passed it to `add`. */
  readonly key: [Key] extends [Uint8Array] ? unknown : Key;
  /** Looks only in this partition. Default: in all. */
  readonly partition?: number | undefined;
}

/**
 * Identifies a job: by the result of `add` or a job itself, by an address such as "0/17", or by its
 * key. A partition and an offset take precedence over a key.
 */
export type JobReference<Key = Uint8Array> = JobPlace | string | JobByKey<Key>;

/** Options of `queue.get`. */
export interface GetJobOptions extends AdminCallOptions {
  /** Also reads the job's record, with its key and value. Default: true. */
  readonly records?: boolean | undefined;
}

/** Options of a `queue.cancel` that may abort a running job. */
export interface CancelJobOptions extends AdminChangeOptions {
  /** Also cancels a running job, and aborts its `signal`. Default: false. */
  readonly abort: boolean | undefined;
}

const FLAG = { kind: flag };
export const GET_OPTIONS = readCall("get", { records: FLAG });
export const WAIT_OPTIONS = readCall("wait");
export const CANCEL_OPTIONS = changeCall("cancel", { abort: FLAG });

/** A checked reference. `topic` and `origin` are those that the reference itself names. */
export type CheckedReference = {
  readonly topic: string | undefined;
  readonly origin?: Origin | undefined;
} & (
  | { readonly place: WirePlace }
  | { readonly key: unknown; readonly partition: number | undefined }
);

const ADDRESS = /^(\d{1,9})\/(\d{1,15})$/;
const PARTITION = wholeNumberFrom(0, 2 ** 31);

/** Throws INVALID_REQUEST for something that identifies no job. */
export function checkReference(job: unknown): CheckedReference {
  if (typeof job === "string") return { topic: undefined, place: parseAddress(job) };
  const fields = (job ?? {}) as Partial<JobPlace & JobByKey & { address: unknown }>;
  const [topic, { partition, offset, address }] = [topicOf(fields), fields];
  const origin = originIn(fields);
  // A key beside an address may belong to a newer job by now. Other text may be a postal address.
  if (offset === undefined && typeof address === "string" && ADDRESS.test(address)) {
    return { topic, origin, place: parseAddress(address) };
  }
  // The key of a job is decoded when it is read, which may throw.
  const key = offset === undefined ? fields.key : undefined;
  if (key === undefined || key === null)
    return { topic, origin, place: wirePlace(job as JobPlace) };
  if (partition === undefined || PARTITION.accepts(partition)) return { topic, key, partition };
  throw new CodedError("INVALID_REQUEST", "partition must be an integer from 0");
}

/** The topic that a job names: results of `add` have it, and jobs of `peek` have it in their record. */
export function topicOf(
  job: Partial<JobPlace> & { readonly record?: { readonly topic?: unknown } },
): string | undefined {
  const topic = job.topic ?? job.record?.topic;
  return typeof topic === "string" && topic !== "" ? topic : undefined;
}

function parseAddress(text: string): WirePlace {
  const [, partition, offset] = ADDRESS.exec(text) ?? [];
  if (offset !== undefined) return { partition: Number(partition), offset: Number(offset) };
  throw new CodedError(
    "INVALID_REQUEST",
    `${JSON.stringify(text.slice(0, 40))} is not the address of a job, such as "0/17"; to find ` +
      "a job by its key, pass { key }",
  );
}
