import { CodedError, decodeUtf8, machineClock, machineTimers, sleep } from "@stratalog/base";
import {
  type Admin,
  bytes,
  type ErasureDescription,
  type Stratalog,
  type WrittenErasure,
} from "@stratalog/client";
import { erasureMsOf } from "@stratalog/metadata";
import { noteUnlessAllowed } from "../access/permissions-of.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import type { expectedRevision } from "../shared/option-parsers.ts";
import type { Entity } from "./entity.ts";
import { EXIT } from "../output/exit-codes.ts";
import { readInput } from "../records/produce-input.ts";

/** Each query goes to all brokers, and a wait may last for days, so the pause grows. */
const PAUSE_MS = { first: 250, max: 30_000 };
/** Ctrl-C is noticed within this time. */
const STEP_MS = 100;
const METADATA_TIMEOUT_MS = 10_000;

/** Options of `strata stream erasure`. */
export interface StreamErasureOptions extends FormatOptions {
  readonly wait?: boolean;
  readonly timeout?: number;
}

/** Options of `strata stream delete`. */
export interface StreamDeleteOptions extends StreamErasureOptions, DryRunFlag {
  readonly expect?: ReturnType<typeof expectedRevision>;
  readonly erase?: boolean;
  readonly yes?: boolean;
}

/** Runs `strata stream delete` and resolves to its exit code. */
export async function runStreamDelete(
  { topic, key }: Entity,
  options: StreamDeleteOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const { expect: expected, erase = false } = options;
  return await useClient(options, async (client) => {
    if (options.dryRun === true) return await preview(client, { topic, key }, options, context);
    await using stream = client.stream({ topic, value: bytes });
    const condition = expected !== undefined && { expected };
    const written = await stream.delete(key, { ...condition, erase, signal });
    options.notice?.show();
    if (erase || options.output === "json") output.line(JSON.stringify(written));
    if (!erase) {
      output.note(`deleted ${JSON.stringify(key)}; its events stay on disk unless you use --erase`);
      return EXIT.ok;
    }
    output.note(
      `${JSON.stringify(key)} is deleted and will be erased; ` +
        'to confirm that, pass the receipt to "strata stream erasure"',
    );
    if (options.wait !== true) return EXIT.ok;
    const erasure = await awaitErasure(client.admin(), written, options, context);
    if (erasure === undefined) return EXIT.interrupted;
    output.note(erasure.isErased ? "erased" : "not erased yet:");
    for (const { message } of erasure.waitsFor) output.note(`  ${message}`);
    return erasure.isErased ? EXIT.ok : EXIT.jobUnfinished;
  });
}

/** Checks the permissions, the topics and the revision by reading. */
async function preview(
  client: Stratalog,
  { topic, key }: Entity,
  { expect, erase, output: format, notice }: StreamDeleteOptions,
  { output, signal }: CliContext,
): Promise<number> {
  const names = [topic, ...(erase === true ? await snapshotTopicsOf(client, topic, signal) : [])];
  const erasing = erase === true ? (["fetch", "produce", "deleteRecords"] as const) : [];
  const planned = [
    { operation: "produce", name: topic } as const,
    ...names.flatMap((name) => erasing.map((operation) => ({ operation, name }))),
  ];
  await noteUnlessAllowed(client, planned, { signal, note: (text) => output.note(text) });
  for (const name of names) {
    const { config } = await client.admin().describeTopic(name, { signal });
    const settings = Object.fromEntries(config.map((one) => [one.name, one.value]));
    if (erase !== true || erasureMsOf(settings) !== undefined) continue;
    const message = `topic ${name} does not have erasure turned on: set erasure.ms on it`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const newest = { direction: "backwards", max: 1, signal } as const;
  const { revision, records } = await client.stream({ topic, value: bytes }).read(key, newest);
  if (erase === true && expect === undefined && records.length === 0) {
    const message = `${topic} has no record with this key: check the key, or pass --expect any`;
    throw new CodedError("WRONG_EXPECTED_REVISION", message);
  }
  const state = `${JSON.stringify(key)} at revision ${revision}`;
  const isMet = expect === "some" ? revision !== "none" : `${expect}` === `${revision}`;
  if (expect !== undefined && expect !== "any" && !isMet) {
    throw new CodedError("WRONG_EXPECTED_REVISION", `expected ${expect}, but found ${state}`);
  }
  notice?.show();
  const text = `would ${erase === true ? "erase" : "delete"} ${state}`;
  output.line(format === "json" ? JSON.stringify({ revision: String(revision) }) : text);
  output.note(DRY_RUN_NOTE);
  return EXIT.ok;
}

async function snapshotTopicsOf(client: Stratalog, topic: string, signal: AbortSignal) {
  const connection = await client.connection({ signal });
  const limits = { timeoutMs: METADATA_TIMEOUT_MS, signal };
  const answer = await connection.call(
    "MetadataService",
    "getMetadata",
    { topics: [topic] },
    limits,
  );
  return answer.topics[0]?.snapshotTopics ?? [];
}

/** Runs `strata stream erasure` and resolves to its exit code. */
export async function runStreamErasure(
  receipt: string | undefined,
  options: StreamErasureOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const lines = receipt === undefined ? await readLines(context) : receipt.split("\n");
  if (signal.aborted) return EXIT.interrupted;
  const written = receiptsOf(lines.filter((line) => line.trim() !== ""));
  const erasure = await useClient(options, (client) =>
    options.wait === true
      ? awaitErasure(client.admin(), written, options, context)
      : client.admin().describeErasure(written, { signal }),
  );
  if (erasure === undefined) return EXIT.interrupted;
  if (erasure.isErased && options.output !== "json") output.line("erased");
  else {
    const rows = erasure.waitsFor.map(({ kind, message }) => [kind, message]);
    await printOutput(context, options, { json: erasure, headings: ["waits for", "reason"], rows });
  }
  return erasure.isErased ? EXIT.ok : EXIT.jobUnfinished;
}

async function readLines(context: CliContext): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const entries of readInput({ isReadWhole: true }, context)) {
    for (const { toRecord } of entries)
      lines.push(decodeUtf8(toRecord()?.value ?? new Uint8Array()));
  }
  return lines;
}

/** The input is one JSON value, which may be pretty-printed, or one in each line. */
function receiptsOf(lines: readonly string[]): WrittenErasure {
  for (const text of [lines.join("\n"), `[${lines.join(",")}]`]) {
    try {
      // The cast is safe: the SDK checks the form.
      if (lines.length > 0) return JSON.parse(text) as WrittenErasure;
    } catch {
      // The other form may fit.
    }
  }
  const message = 'the input is no receipt: pass the output of "strata stream delete --erase"';
  throw new CodedError("INVALID_REQUEST", message);
}

/** Asks until the erasure is confirmed or the time is over. Undefined after Ctrl-C. */
async function awaitErasure(
  admin: Pick<Admin, "describeErasure">,
  written: WrittenErasure,
  { timeout = Infinity }: StreamErasureOptions,
  { output, signal }: CliContext,
): Promise<ErasureDescription | undefined> {
  const endMs = machineClock.monotonicMs() + timeout;
  const isOver = (): boolean => machineClock.monotonicMs() >= endMs;
  let hasAnswered = false;
  for (
    let pauseMs = PAUSE_MS.first;
    !signal.aborted;
    pauseMs = Math.min(1.5 * pauseMs, PAUSE_MS.max)
  ) {
    try {
      const erasure = await admin.describeErasure(written, { signal });
      if (erasure.isErased || isOver()) return erasure;
      hasAnswered = true;
      output.progress(`waiting: ${erasure.waitsFor[0]?.message}`);
    } catch (thrown) {
      if (signal.aborted) break;
      const error = CodedError.from(thrown);
      // A long wait outlasts restarts of the cluster, but a wrong address should fail at once.
      const isTransient = error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
      if (!hasAnswered || !isTransient || isOver()) throw error;
      output.progress(`waiting: ${error.message}`);
    }
    const nextMs = Math.min(endMs, machineClock.monotonicMs() + pauseMs);
    while (!signal.aborted && machineClock.monotonicMs() < nextMs)
      await sleep(machineTimers, STEP_MS);
  }
  output.note("the erasure continues");
  return undefined;
}
