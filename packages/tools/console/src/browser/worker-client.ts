import { CodedError } from "@stratalog/base";
import { apiSession, errorFromJson } from "../data/api.ts";
import type { WorkerAnswer, WorkerJob, WorkerJobs } from "../worker/main.ts";

/** The part of Trusted Types that is used; not every browser has it. */
declare const trustedTypes: { createPolicy<Rules>(name: string, rules: Rules): Rules } | undefined;

const rules = { createScriptURL: (_input: string) => "worker.js" };
const policy =
  typeof trustedTypes === "undefined" ? rules : trustedTypes.createPolicy("console-worker", rules);
const worker = new Worker(policy.createScriptURL(""), { type: "module" });
const pending = new Map<number, PromiseWithResolvers<unknown>>();
let nextId = 0;
let failure: CodedError | undefined;

worker.addEventListener("message", ({ data }: MessageEvent<WorkerAnswer | "refused">) => {
  if (data === "refused") return apiSession.onRefusal();
  if ("error" in data) pending.get(data.id)?.reject(errorFromJson(data.error));
  else pending.get(data.id)?.resolve(data.result);
  pending.delete(data.id);
});

worker.addEventListener("error", () => {
  failure = new CodedError("INTERNAL", "the worker that reads records has failed; reload the page");
  for (const answer of pending.values()) answer.reject(failure);
});

/** Runs a job in the worker, where records are decoded and filtered. */
export function inWorker<Name extends keyof WorkerJobs>(
  name: Name,
  ...inputs: Parameters<WorkerJobs[Name]>
): Promise<Awaited<ReturnType<WorkerJobs[Name]>>> {
  if (failure !== undefined) return Promise.reject(failure);
  const answer = Promise.withResolvers<unknown>();
  const job: WorkerJob = { id: nextId++, name, inputs, authorization: apiSession.authorization };
  pending.set(job.id, answer);
  worker.postMessage(job);
  // The worker answers with what the job of that name returns.
  return answer.promise as Promise<Awaited<ReturnType<WorkerJobs[Name]>>>;
}
