// A single broker at another port than it advertises needs no relay.
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { PASSWORD } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { clientOf, type Entrances, startBehindEntrances } from "./entrances.ts";
import { startDroppingPort } from "./dropping-port.ts";

describe("a broker whose advertised address is dead", () => {
  let rig: Entrances;

  beforeAll(async () => {
    rig = await startBehindEntrances({ brokers: 1 });
    await rig.shut();
  });
  afterAll(() => rig?.stop());

  it.each([
    ["auto", 1],
    ["entry", 0],
  ] as const)("serves producers and groups with the route %s", async (route, warningCount) => {
    const { log, detours, sendToAll } = clientOf([rig.entry], { route });
    await sendToAll();
    for await (const record of log.consumer({
      group: route,
      topics: ["orders"],
      from: "earliest",
    })) {
      expect(record.offset).toBe(0n);
      break;
    }
    expect(detours()).toHaveLength(warningCount);
    expect(detours().join()).not.toContain("relayed");
  });

  it('takes no records with the route "direct"', async () => {
    await expect(clientOf([rig.entry], { route: "direct" }).sendToAll(1_000)).rejects.toThrow();
  });

  it("is reached by the route of a profile, unless a flag overrides it", async () => {
    const variables = { XDG_CONFIG_HOME: rig.cluster.directory };
    await runStrata(`profile add forward --brokers ${rig.entry.address} --route entry`, variables);
    expect(await runStrata("cluster health", variables)).toMatchObject({ code: 0, stderr: "" });
    expect(await runStrata("cluster health --route direct", variables)).toMatchObject({
      stdout: expect.stringContaining("broker 1 does not answer"),
    });
    expect(await runStrata("cluster health --route relay", variables)).toMatchObject({ code: 2 });
  });

  it("serves a user that logs in", async () => {
    await clientOf([rig.entry]).log.access().init({ name: "ops", password: PASSWORD });
    const auth = { user: "ops", password: PASSWORD };
    await clientOf([rig.entry], { auth }).log.access().setMode("enforce");
    await clientOf([rig.entry], { auth }).sendToAll();
  });
});

it("an advertised address that drops packets does not keep a program running", async () => {
  using dropping = await startDroppingPort();
  const [port] = await freePorts(1);
  await using cluster = await startTestCluster({
    settings: { "listeners.client.port": port, "listeners.client.advertised.port": dropping.port },
  });
  // The pause lets the client begin a probe in the background. The client is never closed.
  const source = `
    const log = require("@stratalog/client").connect({ brokers: ["${cluster.addresses[0]}"] });
    log.admin().createTopic({ name: "orders", partitions: 1 }).then(async () => {
      const producer = log.producer();
      await producer.send({ topic: "orders", value: 1 });
      await producer.close();
      setTimeout(() => console.log("sent"), 1_500);
    });`;
  const program = new RunningProgram(process.execPath, ["-e", source]);
  try {
    // The operating system would go on dialling for two minutes.
    await expect.poll(() => program.child.exitCode).toBe(0);
  } finally {
    program.child.kill();
  }
  expect(await program.finished).toMatchObject({
    stdout: "sent\n",
    stderr: expect.stringContaining("(no response)"),
  });
});
