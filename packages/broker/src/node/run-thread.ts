// The thread of `threadedRunMaker`.
import { parentPort } from "node:worker_threads";
import { CodedError, present } from "@stratalog/base";
import { IndexDamage, makeRun, type RunJob } from "@stratalog/key-index";
import { NodeFileSystem } from "@stratalog/log-store";
import type { Numbered } from "./task-thread.ts";
import type { RunAnswer } from "./threaded-run-maker.ts";

const port = present(parentPort, "this module is the start of a thread");
const fileSystem = new NodeFileSystem();

function failed(error: unknown): RunAnswer {
  const { message } = CodedError.from(error);
  return { failure: { isDamage: error instanceof IndexDamage, message } };
}

port.on("message", ({ id, ...job }: Numbered<RunJob>) => {
  void makeRun(fileSystem, job)
    .then(() => ({}), failed)
    .then((answer) => port.postMessage({ ...answer, id }));
});
