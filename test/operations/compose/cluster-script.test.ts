// The order of the steps of cluster.sh, with a `docker` that only records them.
import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { standInHosts } from "../../kit/compose/stand-in-hosts.ts";

const BROKERS = ["broker-1", "broker-2", "broker-3"];
const DOCKER = `#!/bin/sh
case "$*" in
  *config\\ --services) printf 'shop\\nbroker-3\\nbroker-1\\nbroker-2\\n' && exit ;;
  *--check) step=check && ! grep -q wrong broker/broker.yaml && cat /dev/null $(sed -n 's/^# needs //p' compose.yaml) || exit 1 ;;
  *cluster\\ health*) step=health ;;
  *\\ restore\\ *) step=restore && printf '<%s>' "$@" ;;
  *user\\ hash*) echo '{ "name": "admin" }' && exit ;;
  *--status\\ running*) printf %s "$ANSWER" && exit ;;
  *--force-recreate*) step=recreate && cat broker/admin.json ;;
  *readyz*) step=wait && printf %s "$ANSWER" ;;
  *--no-recreate*) step=start ;;
  *http-gateway) cat http-gateway/tls.key > /dev/null && echo gateway >> "$STEPS"; exit ;;
  *) exit ;;
esac
step="$step \${HOST:-$(echo "$*" | grep -o 'broker-[0-9]' | head -1)}"
echo "$step" >> "$STEPS"
case $step in health*) [ ! -f "$STEPS.health" ] || exit "$(cat "$STEPS.health")" ;; esac
[ "$step" != "$FAILING" ]
`;

async function deploy(flags: string) {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-script-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await runStrata(`init compose ${folder}/prod${flags}`, { XDG_CONFIG_HOME: folder });
  const bin = standInHosts(folder, BROKERS);
  writeFileSync(join(bin, "docker"), DOCKER, { mode: 0o755 });
  writeFileSync(join(bin, "sleep"), "#!/bin/sh\n", { mode: 0o755 });
  const run = async (line: string, failing = "", answer = "", zone = "Asia/Tokyo") => {
    const log = join(folder, "steps");
    writeFileSync(log, "");
    const env = {
      PATH: `${bin}:${process.env["PATH"]}`,
      STEPS: log,
      FAILING: failing,
      ANSWER: answer,
      TZ: zone,
    };
    const script = new RunningProgram(join(folder, "prod/cluster.sh"), line.split(" "), { env });
    const finished = await script.finished;
    return { ...finished, steps: readFileSync(log, "utf8").split("\n").slice(0, -1) };
  };
  if (flags !== "") await run("copy");
  return { folder, run };
}

const RESTART = BROKERS.flatMap((name) =>
  ["health", "check", "recreate", "wait"].map((step) => `${step} ${name}`),
);

describe.each([
  ["on one machine", ""],
  ["across hosts", ` --hosts ${BROKERS.join()}`],
])("the script %s", (_, flags) => {
  it("checks the cluster and the settings before it restarts each broker", async () => {
    const { run } = await deploy(flags);
    expect(await run("restart")).toMatchObject({ code: 0, steps: [...RESTART, "health broker-3"] });
  });

  it("restarts the brokers although data is in danger, but not during a problem", async () => {
    const { folder, run } = await deploy(flags);
    writeFileSync(join(folder, "steps.health"), "11");
    expect(await run("restart")).toMatchObject({ code: 0, steps: [...RESTART, "health broker-3"] });
    writeFileSync(join(folder, "steps.health"), "10");
    expect(await run("restart")).toMatchObject({ code: 1, steps: ["health broker-1"] });
  });

  it("starts the gateway after the brokers", async () => {
    const { run } = await deploy(`${flags} --http`);
    const gateways = BROKERS.map(() => "gateway");
    const steps = [...RESTART, "health broker-3", ...gateways];
    expect(await run("restart")).toMatchObject({ code: 0, steps });
    expect((await run("start broker-2")).steps.slice(-2)).toEqual(["wait broker-2", "gateway"]);
  });

  it.each(RESTART.slice(4, 8))("stops when '%s' fails", async (failing) => {
    const { run } = await deploy(flags);
    const steps = RESTART.slice(0, RESTART.indexOf(failing) + 1);
    const stderr = expect.stringContaining("broker-2");
    expect(await run("restart", failing)).toMatchObject({ code: 1, steps, stderr });
  });

  it("can bring back one broker of an unhealthy cluster, but only a named one", async () => {
    const { run } = await deploy(flags);
    expect((await run("recreate broker-2")).steps).toEqual(RESTART.slice(5, 8));
    for (const line of ["recreate", "recreate shop", "restart broker-1 broker-9", "help"]) {
      expect(await run(line)).toMatchObject({ code: 1, steps: [] });
    }
  });

  it("stops waiting for a broker whose empty disk is refused, and names the remedy", async () => {
    const { run } = await deploy(flags);
    const { code, stderr } = await run("start", "wait broker-2", "run `strata cluster replace 2`");
    expect(code).toBe(1);
    expect(stderr).toContain("strata cluster replace 2");
    expect(stderr).not.toContain("recreate");
  });

  it("restores on the first broker with the options as given, unless a broker runs", async () => {
    const { run } = await deploy(flags);
    const { steps, stdout } = await run("restore --rewind * --keep-newest it's");
    expect(steps.at(-1)).toBe("restore broker-1");
    expect(stdout).toContain("<--rewind><*><--keep-newest><it's>");
    expect(await run("restore", "", "a-container")).toMatchObject({ code: 1, stdout: "" });
  });

  it("restores a topic with the options as given, in the operator's time zone", async () => {
    const { run } = await deploy(flags);
    const line = "restore-topic orders --at 2027-01-05T08:00 --group *";
    const { stdout, stderr } = await run(line);
    expect(stdout).toContain("<-e><TZ=Asia/Tokyo>");
    expect(stdout).toContain("<orders><--at><2027-01-05T08:00><--group><*><--brokers>");
    expect(stderr).toBe("");
    expect((await run(line, "", "", ":/a/file")).stderr).toContain("is read as UTC");
  });

  it.each(["", "wait broker-2"])(
    "resets the administrator at one start only, if '%s' fails",
    async (failing) => {
      const { folder, run } = await deploy(flags);
      const { code, stdout } = await run("reset-admin broker-2", failing);
      expect(code).toBe(failing === "" ? 0 : 1);
      expect(stdout).toContain('{ "recover": true, "name": "admin" }');
      const mounted = join(folder, flags === "" ? "prod" : "homes/broker-2/prod-broker");
      expect(readFileSync(join(mounted, "broker/admin.json"), "utf8")).toBe(
        '{ "name": "admin" }\n',
      );
    },
  );

  it("generates a password once", async () => {
    const { folder, run } = await deploy(flags);
    const path = join(folder, "prod/secrets/billing.password");
    await run("password billing");
    const password = readFileSync(path, "utf8");
    expect(password).toMatch(/^[\da-f]{32}\n$/);
    expect(statSync(path).mode & 0o777).toBe(0o640);
    await run("password billing");
    expect(readFileSync(path, "utf8")).toBe(password);
  });
});

describe("the script for hosts", () => {
  it.each(["copy", "start", "restart"])(
    "leaves a host's files alone if %s refuses the new ones",
    async (line) => {
      const { folder, run } = await deploy(` --hosts ${BROKERS.join()}`);
      const paths = ["broker/broker.yaml", "compose.yaml", "hosts/broker-1.env"];
      for (const path of paths) appendFileSync(join(folder, "prod", path), "# wrong\n");
      expect((await run(line)).stderr).toContain("broker-1 cannot start with these files");
      for (const path of [...paths, ".env"]) {
        expect(
          readFileSync(join(folder, "homes/broker-1/prod-broker", path), "utf8"),
        ).not.toContain("wrong");
      }
    },
  );

  it("checks with the host's hidden files, and with those outside the broker's folder", async () => {
    const { folder, run } = await deploy(` --hosts ${BROKERS.join()}`);
    const home = join(folder, "homes/broker-1");
    const paths = [".env.secrets", "../certs", "broker/own"];
    appendFileSync(join(folder, "prod/compose.yaml"), `# needs ${paths.join(" ")}\n`);
    expect((await run("copy broker-1")).code).toBe(1);
    for (const path of paths) writeFileSync(join(home, "prod-broker", path), "");
    expect(await run("copy broker-1")).toMatchObject({ code: 0, stderr: "" });
    expect(readdirSync(home).toSorted()).toEqual(["certs", "prod-broker"]);
  });

  it("checks inside the broker's folder if it cannot create one next to it", async () => {
    const { folder, run } = await deploy(` --hosts ${BROKERS.join()}`);
    // Permissions would not stop root, so this name is too long to take a suffix.
    const name = "x".repeat(255);
    const script = join(folder, "prod/cluster.sh");
    writeFileSync(script, readFileSync(script, "utf8").replace("=prod-broker", `=${name}`));
    const steps = ["check broker-1"];
    expect(await run("copy broker-1")).toMatchObject({ code: 0, stderr: "", steps });
    const copy = join(folder, "homes/broker-1", name);
    expect(readdirSync(copy).toSorted()).toEqual([".env", "broker", "compose.yaml", "hosts"]);
  });

  it("starts all brokers before it waits, and sends them no secret of the workstation", async () => {
    const { folder, run } = await deploy(` --hosts ${BROKERS.join()}`);
    const steps = ["check", "start", "wait"].flatMap((step) =>
      BROKERS.map((name) => `${step} ${name}`),
    );
    expect(await run("start")).toMatchObject({ code: 0, steps });
    const copy = join(folder, "homes/broker-2/prod-broker");
    expect(readdirSync(copy).toSorted()).toEqual([".env", "broker", "compose.yaml", "hosts"]);
    const { uid, mode } = statSync(join(copy, "broker/tls.key"));
    expect([uid === 0, mode & 0o777]).toEqual([false, 0o600]);
    const variables = readFileSync(join(copy, ".env"), "utf8").split("\n");
    expect(variables).toEqual(expect.arrayContaining([`BROKER_UID=${uid}`, "BROKER_ID=2"]));
  });

  it("fails at a host that is down, unless the others are named", async () => {
    const { folder, run } = await deploy(` --hosts ${BROKERS.join()}`);
    rmSync(join(folder, "homes/broker-1"), { recursive: true });
    expect(await run("restart")).toMatchObject({ code: 1, steps: [] });
    expect((await run("copy")).stderr).toContain("Cannot copy the files to broker-1");
    expect((await run("copy broker-2 broker-3")).code).toBe(0);
  });
});
