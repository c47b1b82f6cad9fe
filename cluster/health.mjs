// The image's health check: exits with code 0 if the broker in this container returns status 200.
//   node health.mjs [PATH]
// The default path, /healthz, only tests that the process is alive. A supervisor such as Swarm
// replaces unhealthy containers, and must not replace a broker that is just waiting for the others.
// To wait until the broker is ready, pass /readyz.
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { get as getTls } from "node:https";
import process from "node:process";

const LISTENER = "STRATALOG_LISTENERS_HTTP";
const port = process.env[`${LISTENER}_PORT`] || reportedPort();
const certificate = process.env[`${LISTENER}_TLS_CERT_FILE`];
const [path = "/healthz"] = process.argv.slice(2);
const address = { host: "127.0.0.1", port, path, timeout: 2000 };

/** The port that the broker has opened, wherever it was configured. */
function reportedPort() {
  try {
    return JSON.parse(readFileSync(process.env.STRATALOG_HEALTH_FILE, "utf8")).port;
  } catch {
    // The broker has not started yet, or cannot write the file.
    return process.env.STRATALOG_IMAGE_LISTENERS_HTTP_PORT ?? "9644";
  }
}

/** Presents the broker's own certificate, in case the port requires a client certificate. */
function tls() {
  return {
    cert: readFileSync(certificate),
    key: readFileSync(process.env[`${LISTENER}_TLS_KEY_FILE`]),
    // The broker is in this container, and its certificate need not name 127.0.0.1.
    rejectUnauthorized: false,
  };
}

function fail(error) {
  process.stdout.write(`no response from port ${port}: ${error.message}\n`);
  process.exitCode = 1;
}

try {
  const request = certificate === undefined ? get(address) : getTls({ ...address, ...tls() });
  request.on("timeout", () => request.destroy(new Error("timed out")));
  request.on("error", fail);
  request.on("response", (answer) => {
    answer.pipe(process.stdout);
    process.exitCode = answer.statusCode === 200 ? 0 : 1;
  });
} catch (error) {
  fail(error);
}
