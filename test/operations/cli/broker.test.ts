// `strata broker` with flags, variables of the shell, and signals.
import { fork } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsOn } from "@stratalog/base/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { INSTALLED_STRATA } from "../../kit/strata/strata-program.ts";
import { RunningProgram, strata } from "../../kit/strata/strata-process.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const MANIFEST = join(repositoryRoot, "package.json");
// Its directory lies below a file: such a broker ends before it listens.
const REQUIRED = ["--set", "node.id=1", "--set", `data.dir=${join(MANIFEST, "data")}`];
// An address for documentation, no machine's.
const EXPOSED = ["--set", "listeners.client.host=192.0.2.1"];

describe("strata broker", () => {
  it.each([
    ["the flag", ["--insecure"], {}],
    ["its variable", [], { STRATA_BROKER_INSECURE: "true" }],
  ])("takes %s for leave to listen beyond loopback without TLS", async (_what, flags, env) => {
    const refused = await strata(["broker", ...REQUIRED, ...EXPOSED]);
    expect(refused.stderr).toContain("insecure: true");
    const allowed = await strata(["broker", ...REQUIRED, ...EXPOSED, ...flags], { env });
    expect(allowed.stderr).toContain("DIRECTORY_UNUSABLE");
  });

  it("is not disturbed by what the shell has for docker compose", async () => {
    const files = ["docker-compose.yml", "cluster/compose.tls.yml"];
    const text = files.map((path) => readFileSync(join(repositoryRoot, path), "utf8")).join("");
    const names = [...text.matchAll(/\$\{(STRATALOG_\w+)/g)].map(([, name = ""]) => name);
    expect(names).toContain("STRATALOG_REGISTRY");
    const env = Object.fromEntries(names.map((name) => [name, "1"]));
    const started = await strata(["broker", ...REQUIRED], { env });
    expect(started.stderr).toContain("DIRECTORY_UNUSABLE");
    const mistaken = await strata(["broker", ...REQUIRED], { env: { STRATALOG_PORT: "1" } });
    expect(mistaken.stderr).toContain("unknown configuration key");
  });

  it("checks its settings without a start", async () => {
    const checked = await strata(["broker", ...REQUIRED, "--set", "rack=$ZONE", "--check"]);
    expect(checked.stderr).toContain("are not expanded");
    expect(checked).toMatchObject({ code: 0, stdout: "the settings of broker 1 are valid\n" });
    const tls = ["cert", "key"].flatMap((name) => ["--set", `listeners.http.tls.${name}.file=/no`]);
    const refused = await strata(["broker", ...REQUIRED, ...tls, "--check"]);
    expect(refused.code).toBe(1);
    expect(refused.stderr).toContain("cannot read a TLS file");
  });

  it.skipIf(!canMakeCertificates("the check of certificates"))(
    "says in its check why other brokers would refuse its certificate",
    async () => {
      const directory = mkdtempSync(join(tmpdir(), "stratalog-check-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      makeCertificates(directory);
      const check = (names: string) => {
        const settings = {
          ...tlsSettings("peer", directory, "required"),
          "listeners.peer.tls.broker.names": names,
        };
        const flags = Object.entries(settings).flatMap((entry) => ["--set", entry.join("=")]);
        return strata(["broker", ...REQUIRED, ...flags, "--check"]);
      };
      expect((await check("other")).stderr).toMatch(/broker\.crt\): .*tls\.broker\.names/);
      expect((await check("other,localhost")).stderr).not.toContain("will refuse");
    },
  );

  it("goes on when the terminal that started it hangs up", async () => {
    await using cluster = await ProcessCluster.start({ brokers: 1 });
    const broker = cluster.broker(1);
    broker.signal("SIGHUP");
    for (let check = 0; check < 20; check++) {
      expect(await broker.get("/readyz")).toMatchObject({ status: 200 });
    }
  });

  it("stops when its supervisor has gone before the program was loaded", async () => {
    const folder = mkdtempSync(join(tmpdir(), "stratalog-orphan-"));
    const ports = await freePorts(3);
    const listeners = ["client", "peer", "http"].map(
      (name, at) => `listeners.${name}.port=${ports[at]}`,
    );
    const flags = ["node.id=1", `data.dir=${folder}`, ...listeners].flatMap((each) => [
      "--set",
      each,
    ]);
    const broker = fork(INSTALLED_STRATA, ["broker", ...flags], {
      stdio: "ignore",
      execArgv: [],
      env: {},
    });
    onTestFinished(() => {
      broker.kill("SIGKILL");
      rmSync(folder, { recursive: true });
    });
    broker.disconnect();
    await expect.poll(() => broker.exitCode).toBe(0);
  });

  it.runIf(runsOn("Linux", "/proc"))("has 16 threads for disks and names", async () => {
    const probe = join(import.meta.dirname, "count-threads.cjs");
    const env = { NODE_OPTIONS: `--require=${JSON.stringify(probe)}`, UV_THREADPOOL_SIZE: "" };
    const args = [INSTALLED_STRATA, "broker", ...REQUIRED];
    const { stderr } = await new RunningProgram(process.execPath, args, { env }).finished;
    expect(Number(/(\d+) threads/.exec(stderr)?.[1])).toBeGreaterThan(16);
  });
});
