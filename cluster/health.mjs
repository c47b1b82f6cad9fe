// The check that health.sh falls back to. Compose files and cluster.sh also run it by this name.
//   node health.mjs [PATH]
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { get as getTls } from "node:https";
import process from "node:process";

/** Below the timeout of the image's HEALTHCHECK, so that the engine records this script's reason. */
const TIMEOUT_MS = 15_000;
const [path = "/healthz"] = process.argv.slice(2);
const variable = (name) => process.env[`STRATALOG_LISTENERS_HTTP_${name}`] || undefined;

/** The HTTP listener as the broker has opened it, wherever it was configured. */
function reportedListener() {
  try {
    const listener = JSON.parse(readFileSync(process.env.STRATALOG_HEALTH_FILE, "utf8"));
    // Containers can share /dev/shm, so a report of another port may be another broker's.
    return [undefined, "0", `${listener.port}`].includes(variable("PORT")) ? listener : undefined;
  } catch {
    // The broker has not started yet, or cannot write the file.
    return undefined;
  }
}

const reported = reportedListener();
const { host, port, certFile, keyFile } = reported ?? {
  host: "127.0.0.1",
  port: variable("PORT") ?? process.env.STRATALOG_IMAGE_LISTENERS_HTTP_PORT ?? "9644",
  certFile: variable("TLS_CERT_FILE"),
  keyFile: variable("TLS_KEY_FILE"),
};

function ask(usesTls) {
  const options = {
    host: /^[0:.]+$/.test(host) ? "127.0.0.1" : host,
    port,
    path,
    timeout: TIMEOUT_MS,
    // The broker's own certificate, in case the port requires one of its clients.
    ...(certFile !== undefined && { cert: readFileSync(certFile), key: readFileSync(keyFile) }),
    // The broker is in this container, and its certificate need not name this address.
    rejectUnauthorized: false,
  };
  return new Promise((resolve, reject) => {
    const request = (usesTls ? getTls : get)(options, resolve).on("error", reject);
    request.on("timeout", () => request.destroy(new Error("timed out")));
  });
}

try {
  const answer = await ask(reported?.hasTls ?? certFile !== undefined).catch((error) => {
    // Without a report, only the hang-up shows that a YAML file has given the port TLS.
    if (reported === undefined && error.code === "ECONNRESET") return ask(true);
    throw error;
  });
  answer.pipe(process.stdout);
  process.exitCode = answer.statusCode === 200 ? 0 : 1;
} catch (error) {
  process.stdout.write(`no response from port ${port}: ${error.message}\n`);
  process.exitCode = 1;
}
