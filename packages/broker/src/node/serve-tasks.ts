import { parentPort } from "node:worker_threads";
import { present } from "@stratalog/base";
import type { Numbered, StopMessage } from "./task-thread.ts";

interface ServeOptions<Answer> {
  /** The buffers of an answer that move to the other thread instead of being copied. */
  readonly transferredOf?: (answer: Answer) => ArrayBuffer[];
  /** Aborts the tasks that a stop should not wait for. */
  readonly onStop?: () => void;
}

/**
 * Answers the tasks of a `TaskThread`, inside its thread. If `execute` rejects, the thread ends,
 * which fails all its tasks.
 */
export function serveTasks<Task extends object, Answer extends object>(
  execute: (task: Task) => Promise<Answer>,
  { transferredOf, onStop }: ServeOptions<Answer> = {},
): void {
  const port = present(parentPort, "this module is the start of a thread");
  let runningCount = 0;
  let isStopping = false;

  const endIfDone = (): void => {
    // This ends only the thread. Idle connections would otherwise keep it running.
    if (isStopping && runningCount === 0) process.exit();
  };
  const serve = async (task: Numbered<Task>): Promise<void> => {
    runningCount++;
    const answer = await execute(task);
    port.postMessage({ ...answer, id: task.id }, transferredOf?.(answer) ?? []);
    runningCount--;
    endIfDone();
  };
  port.on("message", (message: Numbered<Task> | StopMessage) => {
    if (isStopping) return;
    if (message !== "stop") return void serve(message);
    isStopping = true;
    onStop?.();
    endIfDone();
  });
}
