import { metered } from "../streams/process-usage.ts";
import { warmUp } from "./warm-up.ts";

const RUN_MS = 2_000;
const PERIOD_SECONDS = 6;
const SECONDS_MAX = 180;

/** The processes of one system. */
interface Servers {
  readonly title: string;
  readonly pids: readonly number[];
}

/**
 * Repeats `work`, which must be the same each time, until it costs the servers a steady CPU time.
 * `scale` multiplies the times. Prints a line if the servers do not become steady.
 */
export async function warmUpServers(
  { title, pids }: Servers,
  scale: number,
  work: () => Promise<unknown>,
): Promise<void> {
  const repeat = async (): Promise<number> => {
    const untilMs = performance.now() + RUN_MS * scale;
    let count = 0;
    for (; count === 0 || performance.now() < untilMs; count++) await work();
    return count;
  };
  const measure = async () => {
    const { result: count, serversUs } = await metered(pids, repeat);
    return { "servers' CPU µs": serversUs / count };
  };
  const limits = { periodSeconds: PERIOD_SECONDS * scale, secondsMax: SECONDS_MAX * scale };
  const note = await warmUp({ name: title, measure }, limits);
  if (note.startsWith("NOT STEADY")) console.log(note);
}
