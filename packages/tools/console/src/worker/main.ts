// The worker fetches, decompresses, decodes and filters records, so that neither the page nor a
// broker's event loop has to.
import { CodedError, present } from "@stratalog/base";
import type { PlacedRecord } from "../core/record-row.ts";
import { apiSession, type ErrorJson } from "../data/api.ts";
import { type RecordQuery, RecordScan } from "./record-scan.ts";
import { decodeRecords } from "./schema-decoding.ts";
import { loadDecoded, loadPlaces, loadRows, readSome } from "./whole-records.ts";

const scans = new Map<number, RecordScan>();
let scanCount = 0;
const scanOf = (id: number): RecordScan => present(scans.get(id), "the scan is open");

const jobs = {
  async open(query: RecordQuery): Promise<number> {
    const id = scanCount++;
    scans.set(id, await RecordScan.open(query));
    return id;
  },
  more: (id: number, countMax: number) => scanOf(id).more(countMax),
  tail: (id: number) => scanOf(id).tail(),
  resume: (id: number) => scanOf(id).resume(),
  close: (id: number) => scans.delete(id),
  decode: decodeRecords<PlacedRecord>,
  loadDecoded,
  loadPlaces,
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
