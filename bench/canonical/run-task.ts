import { join } from "node:path";
import { LoadProcess } from "../load-process.ts";
import type { LogIn } from "./enforce-access.ts";
import type { Task, TaskResult, TaskRole } from "./task.ts";

const PROGRAM = join(import.meta.dirname, "load-main.ts");

/** Runs a task in a process of its own; `onReady` is awaited before its clock runs. */
export async function runTask(
  task: Task,
  onReady: () => Promise<void>,
  logIn?: LogIn,
): Promise<TaskResult> {
  const env = { STRATALOG_USER: logIn?.user, STRATALOG_PASSWORD: logIn?.password };
  await using load = await LoadProcess.start<TaskRole>([PROGRAM, JSON.stringify(task)], env);
  await load.call("warm");
  await onReady();
  return await load.call("run");
}
