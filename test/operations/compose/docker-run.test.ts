// One container from `docker run`, on a real engine.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { blocksOf } from "../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { execute } from "../../kit/compose/engine.ts";
import { requiredEngine, testImage } from "../../kit/compose/test-image.ts";

const engine = requiredEngine("docker run of the image");
const INSECURE = "--env=STRATALOG_INSECURE=true";
const NETWORK = "stratalog-test-run";

const docker = async (...args: string[]) => (await execute(["docker", ...args])).trim();

async function healthy(id: string): Promise<string> {
  onTestFinished(async () => {
    await docker("rm", "--force", "--volumes", id);
  });
  const health = () => docker("inspect", "--format={{.State.Health.Status}}", id);
  const isHealthy = async () => (await health()) === "healthy";
  await eventually(() => docker("logs", id), isHealthy, { pollMs: 500 });
  return id;
}

/** Sends a value through the published port, and returns all that the topic has. */
async function sendAndReplay(id: string, value: string): Promise<string[]> {
  const port = /:(\d+)$/m.exec(await docker("port", id, "9105"))?.[1];
  await using client = connect({ brokers: [`127.0.0.1:${port}`] });
  await client.admin().createTopic({ name: "orders", ifNotExists: true });
  await client.producer().send({ topic: "orders", value });
  const values: string[] = [];
  for await (const record of client.replay({ topic: "orders", from: "earliest", to: "end" })) {
    values.push(Buffer.from(record.value ?? []).toString());
  }
  return values;
}

describe.skipIf(engine === undefined)("docker run", () => {
  let image = "";
  beforeAll(async () => {
    image = await testImage();
    await docker("network", "rm", NETWORK).catch(() => "");
    await docker("network", "create", NETWORK);
    return () => docker("network", "rm", NETWORK);
  }, DEADLINES.longTestMs);

  it.each([
    ["-P"],
    ["--user=4711", "--publish=127.0.0.1::9105"],
    ["--user=4711:4711", "--read-only", "--cap-drop=ALL", "--publish=127.0.0.1::9105"],
  ])("gives a usable broker with %s %s %s", async (...flags) => {
    const network = `--network=${NETWORK}`;
    const id = await healthy(await docker("run", "-d", network, INSECURE, ...flags, image));
    expect(await sendAndReplay(id, "paid")).toEqual(["paid"]);
    expect(await docker("exec", id, "strata", "replay", "orders")).toContain("paid");
    expect(await docker("port", id)).not.toContain("9103/");
  });

  it("keeps the records in the manual's volume when the container is replaced", async () => {
    const page = await readFile(join(repositoryRoot, "docs/operations/containers.md"), "utf8");
    const told = blocksOf(page).find(({ code }) => code.startsWith("docker run -d"))?.code ?? "";
    const [port, httpPort] = await freePorts(2);
    const name = `stratalog-test-run-${port}`;
    const command = told
      .replace("run -d", `run -d --network=${NETWORK}`)
      .replace(":9105:", `:${port}:`)
      .replace(":9644:", `:${httpPort}:`)
      .replaceAll(/(?<=--name |-v )stratalog/g, name)
      .replace("stratalog:dev", image);
    onTestFinished(async () => {
      await docker("volume", "rm", name);
    });
    for (const values of [["first"], ["first", "second"]]) {
      await docker("rm", "--force", name).catch(() => "");
      await execute(["sh", "-ec", command]);
      expect(await sendAndReplay(await healthy(name), values.at(-1)!)).toEqual(values);
    }
    expect(await (await fetch(`http://127.0.0.1:${httpPort}/`)).text()).toContain("<script");
  });

  it("checks the broker's health without Node", async () => {
    const id = await healthy(await docker("run", "-d", "--network=none", INSECURE, image));
    const command = await docker("inspect", "--format={{index .Config.Healthcheck.Test 1}}", id);
    expect(await docker("exec", "--env=NODE_OPTIONS=--no-such-option", id, command)).toBe("ok");
    expect(await docker("exec", id, "node", "/app/health.mjs")).toBe("ok");
  });

  it("says how to start without TLS, and warns of a memory limit that is too low", async () => {
    await expect(docker("run", "--rm", image)).rejects.toThrow("STRATALOG_INSECURE=true");
    const check = `docker run --rm --memory=200m ${INSECURE} ${image} broker --check 2>&1`;
    expect(await execute(["sh", "-c", check])).toContain("memory limit of 200.0 MiB is too low");
  });

  it.for([
    ["512m", true],
    ["2g", false],
  ])("with --memory=%s, has malloc give memory back: %s", async ([limit, isThrifty]) => {
    const flags = ["-d", "--network=none", `--memory=${limit}`, INSECURE];
    const id = await healthy(await docker("run", ...flags, image));
    const variables = await docker("exec", id, "cat", "/proc/1/environ");
    expect(variables.includes("MALLOC_MMAP_THRESHOLD_")).toBe(isThrifty);
    await docker("stop", "--time=60", id);
    expect(await docker("inspect", "--format={{.State.ExitCode}}", id)).toBe("0");
  });

  it("signs with the keys of an AWS role, also if they come late", async () => {
    const mock = `--volume=${join(import.meta.dirname, "role-mock.mjs")}:/mock.mjs:ro`;
    // Without a network, nothing can reach a cloud's metadata address.
    const flags = ["--rm", "--network=none", mock, "--entrypoint=node"];
    expect(await docker("run", ...flags, image, "/mock.mjs")).toMatch(/=role-id\/.* role-token/);
  });
});
