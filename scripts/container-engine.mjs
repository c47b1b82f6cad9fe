// A container engine for the tests: the machine's own, or else one that lives as long as they do.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

const START_SECONDS_MAX = 60;
/** The engine leaves the machine's firewall and routes alone. Compose makes its own bridge. */
const ISOLATED = ["--iptables=false", "--ip-forward=false", "--ip-masq=false", "--bridge=none"];

const answers = (env) =>
  spawnSync("docker", ["version"], { env: { ...process.env, ...env }, stdio: "ignore" }).status ===
  0;

/** Resolves with the variables that lead to an engine and its `stop`, or with a `problem`. */
export async function startEngine() {
  if (answers({})) return { env: {} };
  if (process.getuid?.() !== 0) return { problem: "no engine runs, and only root can start one" };
  const directory = mkdtempSync(join(tmpdir(), "stratalog-engine-"));
  const path = (name) => join(directory, name);
  const env = { DOCKER_HOST: `unix://${path("socket")}` };
  const places = [
    "--data-root",
    path("data"),
    "--exec-root",
    path("run"),
    "--pidfile",
    path("pid"),
  ];
  const log = openSync(path("log"), "w");
  const engine = spawn("dockerd", [...places, "-H", env.DOCKER_HOST, ...ISOLATED], {
    stdio: ["ignore", log, log],
  });
  const ended = once(engine, "close").catch(() => {});
  process.once("exit", () => engine.kill());
  const stop = async () => {
    engine.kill();
    await ended;
    // The engine leaves the namespace of the host's network mounted.
    spawnSync("umount", [path("run/netns/default")]);
    rmSync(directory, { recursive: true, force: true });
  };
  for (let second = 0; second < START_SECONDS_MAX && engine.exitCode === null; second++) {
    if (answers(env)) return { env, stop };
    await sleep(1_000);
  }
  engine.kill();
  return { problem: `dockerd does not start; see ${path("log")}` };
}
