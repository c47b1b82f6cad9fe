import { CodedError } from "@stratalog/base";
import { aText, checkedLater } from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { fieldsToWrite } from "../core/read-record.ts";
import { callRules, WITH_SIGNAL } from "./core/call-rules.ts";
import { recordLine } from "./core/batch-line.ts";
import { withOffset } from "./core/http-record.ts";
import type { GatewayConnection, GatewayRequest } from "./gateway-connection.ts";
import type { HttpCallOptions, HttpContent, HttpSendResult } from "./http-types.ts";

/** The encoder or the gateway checks these values. */
const ANY = { kind: checkedLater("anything") };
const CONTENT = { key: ANY, value: ANY, id: { kind: aText }, headers: ANY, partition: ANY };
/** The fields of a record, without its topic. */
export const RECORD_RULES = { ...CONTENT, timestamp: ANY };
const RECORD = callRules("a record", RECORD_RULES);
const JOB = callRules("a job", {
  ...CONTENT,
  delayMs: ANY,
  at: ANY,
  priority: ANY,
  attempts: ANY,
  backoffMs: ANY,
});
const FIELDS = { send: RECORD, sendBatch: RECORD, add: JOB, addBatch: JOB };

/** Writes records or jobs in one request. If any of them is invalid, none is sent. */
export async function writeRecords<Result extends HttpSendResult>(
  gateway: GatewayConnection,
  route: Pick<GatewayRequest, "path" | "query"> & { readonly call: keyof typeof FIELDS },
  records: readonly HttpContent<unknown>[],
  options: HttpCallOptions | undefined,
): Promise<Result[]> {
  const { call } = route;
  const refusal = (problem: string) => new CodedError("INVALID_REQUEST", `${call}: ${problem}`);
  const { signal } = takeOptions(callRules(call, WITH_SIGNAL), options);
  if (!Array.isArray(records as unknown)) throw refusal("pass a list");
  const taken = Array.from(records, (given) => {
    const record = fieldsToWrite(FIELDS[call], given);
    const { value } = record;
    if (value === undefined) throw refusal("value is missing");
    if (value === null && FIELDS[call] === JOB) throw refusal("value cannot be null");
    // The check leaves null out, which as a value is a tombstone.
    const checked = takeOptions(FIELDS[call], record);
    return value === null ? { ...checked, value } : checked;
  });
  const lines = taken.map(recordLine);
  if (lines.length === 0) return [];
  const hasIds = taken.every(({ id }) => id !== undefined);
  const write = { lines, hasIds, isBatch: call.endsWith("Batch") };
  const request = { ...route, write, signal };
  const { results } = await gateway.call<{ results: unknown[] }>(request, "results");
  return results.map((result) => withOffset<Result>(result));
}
