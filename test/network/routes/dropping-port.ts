import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";

const LISTENER = `
  const server = require("node:net").createServer();
  server.listen({ host: "127.0.0.1", port: 0, backlog: 1 }, () => {
    require("node:fs").writeSync(1, String(server.address().port));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600_000);
    process.exit();
  });`;

/** A loopback port that drops packets, because its listener's backlog is full and stays so. */
export async function startDroppingPort() {
  const child = spawn(process.execPath, ["-e", LISTENER], { stdio: ["ignore", "pipe", "ignore"] });
  const port = Number(String((await once(child.stdout, "data"))[0]));
  const fillers = [1, 2, 3, 4].map(() => connect(port, "127.0.0.1").on("error", () => {}));
  await once(fillers[0], "connect");
  const stop = (): void => {
    for (const socket of fillers) socket.destroy();
    child.kill("SIGKILL");
  };
  return { port, address: `127.0.0.1:${port}`, [Symbol.dispose]: stop };
}
