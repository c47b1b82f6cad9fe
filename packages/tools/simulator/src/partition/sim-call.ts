import { CodedError } from "@stratalog/base";
import type { SimMachine } from "./sim-machine.ts";

const LATENCY_MS_MAX = 20;
const TIMEOUT_MS = 500;

/**
 * Runs `answer` in another member's process, after a delay in each direction. Rejects with a
 * CodedError when that process fails or is silent. Never settles once the caller has crashed.
 */
export function simCall<Process, T>(
  { node }: SimMachine,
  to: SimMachine<Process>,
  answer: (process: Process) => T | Promise<T>,
): Promise<T> {
  const { runNumber } = node;
  const later = (work: () => void): void => {
    if (node.runNumber !== runNumber || node.state === "down") return;
    node.schedule(node.random.fraction() * LATENCY_MS_MAX, work);
  };
  return new Promise((resolve, reject) => {
    node.schedule(TIMEOUT_MS, () => reject(new CodedError("REQUEST_TIMED_OUT", "no answer")));
    later(() => {
      const { process } = to;
      if (process === undefined || to.isStopping || to.node.state !== "running") return;
      Promise.resolve()
        .then(() => answer(process))
        .then(
          (value) => later(() => resolve(value)),
          (error: unknown) => later(() => reject(CodedError.from(error))),
        );
    });
  });
}
