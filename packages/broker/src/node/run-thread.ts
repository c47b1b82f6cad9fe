// The thread of `threadedRunMaker`.
import { CodedError } from "@stratalog/base";
import { findRevisions, IndexDamage, makeRun } from "@stratalog/key-index";
import { NodeFileSystem } from "@stratalog/log-store";
import { serveTasks } from "./serve-tasks.ts";
import type { RunAnswer, RunTask } from "./threaded-run-maker.ts";

const fileSystem = new NodeFileSystem();

function failed(error: unknown): RunAnswer {
  const { message } = CodedError.from(error);
  return { failure: { isDamage: error instanceof IndexDamage, message } };
}

async function carryOut(task: RunTask): Promise<RunAnswer> {
  if ("query" in task) return { revisions: await findRevisions(fileSystem, task) };
  await makeRun(fileSystem, task);
  return {};
}

serveTasks((task: RunTask) => carryOut(task).catch(failed), {
  transferredOf: ({ revisions }) => (revisions ? [revisions.buffer] : []),
});
