import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { STRATA } from "../../kit/strata/strata-program.ts";

/** Runs `strata console` for the running test. Resolves with its address, or rejects with its error. */
export async function strataConsole(
  brokers: readonly string[],
  variables: Record<string, string>,
): Promise<string> {
  const args = [STRATA, "console", ...(brokers.length > 0 ? ["--brokers", brokers.join()] : [])];
  const child = spawn(process.execPath, args, { env: { ...process.env, ...variables } });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGINT");
    await exited;
  });
  const failed = text(child.stderr).then((said) => Promise.reject(new Error(said)));
  return String(await Promise.race([once(child.stdout, "data"), failed])).trim();
}
