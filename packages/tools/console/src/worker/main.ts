// The worker fetches, decompresses, decodes and filters records, so that neither the page nor a
// broker's event loop has to.
import { CodedError, present } from "@stratalog/base";
import type { ExportFormat } from "../core/record-export.ts";
import { type PlacedRecord, type RecordRow, recordRow } from "../core/record-row.ts";
import { apiSession, type ErrorJson } from "../data/api.ts";
import { RecordSaving } from "./record-saving.ts";
import { type RecordQuery, RecordScan } from "./record-scan.ts";
import { decodeRecords } from "./schema-decoding.ts";
import { loadDecoded, loadRows, readSome } from "./whole-records.ts";

const scans = new Map<number, RecordScan<RecordRow>>();
const savings = new Map<number, RecordSaving>();
let scanCount = 0;
const scanOf = (id: number) => present(scans.get(id), "the scan is open");
const savingOf = (id: number) => present(savings.get(id), "the saving is open");

const jobs = {
  async open(query: RecordQuery): Promise<number> {
    const id = scanCount++;
    scans.set(id, await RecordScan.open(query, recordRow));
    return id;
  },
  more: (id: number, countMax: number) => scanOf(id).more(countMax),
  tail: (id: number) => scanOf(id).tail(),
  resume: (id: number) => scanOf(id).resume(),
  async openSaving(query: RecordQuery, format: ExportFormat): Promise<number> {
    const id = scanCount++;
    savings.set(id, await RecordSaving.open(query, format));
    return id;
  },
  saveMore: (id: number) => savingOf(id).more(),
  savedFile: (id: number) => savingOf(id).file(),
  close: (id: number) => scans.delete(id) || savings.delete(id),
  decode: decodeRecords<PlacedRecord>,
  loadDecoded,
  loadRows,
  readSome,
};

export type WorkerJobs = typeof jobs;

export interface WorkerJob {
  readonly id: number;
  readonly name: keyof WorkerJobs;
  readonly inputs: readonly unknown[];
  readonly authorization: string | undefined;
}

export type WorkerAnswer = { readonly id: number } & (
  | { readonly result: unknown }
  | { readonly error: ErrorJson }
);

async function answer({ id, name, inputs, authorization }: WorkerJob): Promise<WorkerAnswer> {
  apiSession.authorization = authorization;
  try {
    return { id, result: await Reflect.apply(jobs[name], jobs, inputs) };
  } catch (error) {
    const { code, message, details } = CodedError.from(error);
    return { id, error: { code, message, details } };
  }
}

// A scan goes on after a failed read, so the page gets each refusal by a message of its own.
apiSession.onRefusal = () => postMessage("refused");

addEventListener("message", ({ data }: MessageEvent<WorkerJob>) => {
  void answer(data).then((message) => postMessage(message));
});
