// Schemathesis sends the gateway requests that fit its OpenAPI document, and requests that do not.
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES, testSeed } from "@stratalog/base/testing";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";

const PROGRAM = join(repositoryRoot, "node_modules/.cache/schemathesis/bin/schemathesis");
const EXAMPLE_COUNT = 100;
/** What Compose gives a gateway. Node takes half of it for its heap. */
const LIMIT_MIB = 762;
const CHECKS = [
  "not_a_server_error",
  "status_code_conformance",
  "content_type_conformance",
  "response_schema_conformance",
];

const runs = canRun({
  need: "schemathesis",
  isMet: isRequired("schemathesis") && existsSync(PROGRAM),
  name: "the fuzzer of the HTTP API",
  reason: "it needs Python 3.15 and Schemathesis; run `npm run test:all -- openapi`",
});

it.skipIf(!runs)(
  "no request gets a server error or an answer outside the document",
  { timeout: DEADLINES.longTestMs },
  async () => {
    await using cluster = await startTestCluster();
    await using log = cluster.connect();
    await log
      .admin()
      .createTopic({ name: "shop", partitions: 2, keyIndex: true, deduplication: true });
    await log.admin().createTopic({ name: "plain", partitions: 1 });
    await log.admin().createQueue({ name: "mail", topic: "shop", keepResultsMs: 3_600_000 });
    await log.admin().createQueue({ name: "plain" });
    await using _worker = await log
      .queue({ name: "mail" })
      .work({ handler: ({ offset }) => `${offset}` });
    await using gateway = await GatewayProcess.start(
      ["--brokers", cluster.addresses.join(), "--memory=256MiB"],
      { env: { NODE_OPTIONS: `--max-old-space-size=${LIMIT_MIB / 2}` } },
    );
    const { job } = await gateway.call("/v1/queues/mail/jobs", { body: "1" });
    const { cursor } = await gateway.call("/v1/topics/shop/records");
    const known = {
      topic: ["shop", "shop", "plain"],
      queue: ["mail", "mail", "plain"],
      job: [job, "0.0", "0.1"],
      cursor: [cursor, ""],
      partition: [0, 1],
    };
    const cwd = await mkdtemp(join(tmpdir(), "stratalog-fuzz-"));
    onTestFinished(() => rm(cwd, { recursive: true }));

    const flags = {
      checks: CHECKS.join(),
      phases: "coverage,fuzzing",
      "max-examples": EXAMPLE_COUNT,
      seed: testSeed(),
      workers: 1,
      "max-redirects": 0,
      "request-timeout": 60,
      "generation-database": "none",
      // A generated token is always wrong, and its request would get no further.
      "generation-with-security-parameters": false,
      "suppress-health-check": "all",
    };
    const document = `http://127.0.0.1:${gateway.port}/v1/openapi.json`;
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const env = {
      SCHEMATHESIS_HOOKS: join(import.meta.dirname, "fuzz_hooks.py"),
      KNOWN_VALUES: JSON.stringify(known),
      PYTHONDONTWRITEBYTECODE: "1",
      no_proxy: "127.0.0.1",
    };
    const fuzzer = new RunningProgram(
      PROGRAM,
      ["run", document, "--no-shrink", "--no-color", ...args],
      { cwd, env },
    );
    onTestFinished(() => void fuzzer.child.kill("SIGKILL"));
    let peakBytes = 0;
    do {
      peakBytes = Math.max(peakBytes, await gateway.gauge("resident_memory_bytes"));
    } while (!(await Promise.race([fuzzer.finished, delay(500)])));
    const { code, stdout, stderr } = await fuzzer.finished;
    expect(code, stdout + stderr + gateway.log).toBe(0);
    expect(peakBytes).toBeLessThan(LIMIT_MIB * 1024 * 1024);

    // Every route was reached with requests that it accepts, beyond the two above.
    const { text } = await gateway.call("/metrics");
    for (const methods of Object.values((await gateway.call("/v1/openapi.json")).paths)) {
      for (const { operationId, security } of Object.values(methods)) {
        const count = new RegExp(`route="${operationId}",status="200"} (\\d+)`).exec(text)?.[1];
        if (security === undefined) expect(Number(count), operationId).toBeGreaterThan(1);
      }
    }
    await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(0);
  },
);
