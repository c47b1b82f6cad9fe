import {
  baseOffsetOf,
  belongsToTransaction,
  compressionTypeOf,
  endOffsetOf,
  openBatch,
} from "@stratalog/record-batch";
import { type BatchPostings, scanPostings, type ScanRules } from "../core/batch-postings.ts";
import type { IndexOptions } from "./index-options.ts";

type Scanned = BatchPostings | undefined;

/**
 * Undefined for an unreadable batch. Synchronous unless the batch is compressed. A synchronous
 * result is `reused`, where that is given.
 */
export function postingsOf(
  batch: Uint8Array,
  rules: ScanRules,
  inflate: IndexOptions["inflate"],
  reused?: BatchPostings,
): Scanned | Promise<Scanned> {
  if (compressionTypeOf(batch, 0) === "none") return scan(batch, rules, reused);
  return inflate(batch).then((plain) => scan(plain, rules));
}

function scan(batch: Uint8Array, rules: ScanRules, reused?: BatchPostings): Scanned {
  const opened = compressionTypeOf(batch, 0) === "none" ? openBatch(batch) : undefined;
  if (opened?.ok !== true) return undefined;
  const baseOffset = baseOffsetOf(batch, 0);
  const span = endOffsetOf(batch, 0) - baseOffset;
  const isInTransaction = belongsToTransaction(batch, 0);
  return scanPostings({ baseOffset, span, isInTransaction }, opened.cursor, rules, reused);
}
