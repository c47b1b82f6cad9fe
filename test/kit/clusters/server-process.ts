import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";

/** A server's name in messages, the file for its output, and how to start its process. */
interface ServerOptions extends Omit<SpawnOptions, "stdio"> {
  readonly name: string;
  readonly logPath: string;
}

const deaths = new EventEmitter<{ death: [report: string] }>();

/** Starts a server, and appends its output to a file. */
export function spawnServer(
  program: string,
  args: readonly string[],
  { name, logPath, ...options }: ServerOptions,
): ChildProcess {
  const log = openSync(logPath, "a");
  const child = spawn(program, args, { ...options, stdio: ["ignore", log, log] });
  closeSync(log);
  child.once("exit", (code, signal) => {
    if (child.killed || deaths.listenerCount("death") === 0) return;
    const cause = signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
    const lines = lastLinesOf(logPath);
    const output = lines === "" ? "It printed nothing." : `Its last lines:\n${lines}`;
    deaths.emit("death", `${name} ${cause}. ${output}`);
  });
  return child;
}

/** Calls `listener` with a report when a server ends to which this process has sent no signal. */
export function onServerDeath(listener: (report: string) => void): void {
  deaths.on("death", listener);
}

export function lastLinesOf(logPath: string, lineCount = 15): string {
  const log = existsSync(logPath) ? readFileSync(logPath, "utf8") : "";
  return log.trimEnd().split("\n").slice(-lineCount).join("\n");
}
