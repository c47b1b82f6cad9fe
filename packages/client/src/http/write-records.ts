import { CodedError } from "@stratalog/base";
import { aText, checkedLater, signal as aSignal } from "../core/options/option-kind.ts";
import { recordLine } from "./core/batch-line.ts";
import { withOffset } from "./core/http-record.ts";
import { checkStrictly } from "./core/strict-options.ts";
import type { GatewayConnection, GatewayRequest } from "./gateway-connection.ts";
import type { HttpCallOptions, HttpContent, HttpSendResult } from "./http-types.ts";

/** The encoder or the gateway checks these values. */
const ANY = checkedLater("anything");
const CONTENT = { key: ANY, value: ANY, id: aText, headers: ANY, partition: ANY };
const RECORD = { ...CONTENT, timestamp: ANY };
const JOB = { ...CONTENT, delayMs: ANY, at: ANY, priority: ANY, attempts: ANY, backoffMs: ANY };
const FIELDS = { send: RECORD, sendBatch: RECORD, add: JOB, addBatch: JOB };

export const CALL_OPTIONS = { signal: aSignal };

/** Writes records or jobs in one request. If any of them is invalid, none is sent. */
export async function writeRecords<Result extends HttpSendResult>(
  gateway: GatewayConnection,
  route: Pick<GatewayRequest, "path" | "query"> & { readonly call: keyof typeof FIELDS },
  records: readonly HttpContent<unknown>[],
  options: HttpCallOptions = {},
): Promise<Result[]> {
  const { call } = route;
  const refusal = (problem: string) => new CodedError("INVALID_REQUEST", `${call}: ${problem}`);
  checkStrictly(call, options, CALL_OPTIONS);
  if (!Array.isArray(records as unknown)) throw refusal("pass a list");
  const lines = Array.from(records, (record) => {
    checkStrictly(call, record, FIELDS[call]);
    if (record.value === undefined) throw refusal("value is missing");
    if (record.value === null && FIELDS[call] === JOB) throw refusal("value cannot be null");
    return recordLine(record);
  });
  if (lines.length === 0) return [];
  const hasIds = records.every(({ id }) => id !== undefined);
  const write = { lines, hasIds, isBatch: call.endsWith("Batch") };
  const request = { ...route, write, signal: options.signal };
  const { results } = await gateway.call<{ results: unknown[] }>(request, "results");
  return results.map((result) => withOffset<Result>(result));
}
