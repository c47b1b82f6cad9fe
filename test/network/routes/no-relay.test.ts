// Three brokers that do not relay: the client says why, and uses what it can reach.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { clientOf, type Entrances, startBehindEntrances } from "./entrances.ts";

const reason = "listeners.client.relay is false";

describe("brokers with relaying off", () => {
  let rig: Entrances;

  beforeAll(async () => {
    rig = await startBehindEntrances({
      brokers: 3,
      settings: { "listeners.client.relay": "false" },
    });
  });
  beforeEach(() => rig.shut());
  afterAll(() => rig?.stop());

  it("make a send fail with the reason", async () => {
    const { warnings, sendToAll } = clientOf([rig.entry]);
    await expect(sendToAll(6_000)).rejects.toThrow(reason);
    expect(warnings).toContainEqual(expect.stringMatching(`^waiting: .*${reason}`));
  });

  it("are not reported as leaderless", async () => {
    const { stdout } = await runStrata("cluster health", { STRATALOG_BROKERS: rig.entry.address });
    expect(stdout).toMatch(new RegExp(`broker 2 does not answer: .*${reason}`));
    expect(stdout).not.toContain("no leader");
  });

  it('end producers, consumers and workers with the route "entry"', async () => {
    const { log, sendToAll } = clientOf([rig.entry], { route: "entry" });
    const error = { code: "INVALID_CONFIG", message: expect.stringContaining(reason) };
    const handler = () => {};
    await expect(sendToAll()).rejects.toMatchObject(error);
    const consumer = log.consumer({ group: "billing", topics: ["orders"] });
    await expect(consumer.run({ handler })).rejects.toMatchObject(error);
    await log.admin().createQueue({ name: "mail" });
    await expect(log.queue({ name: "mail" }).jobs().next()).rejects.toMatchObject(error);
  });

  it.each(["auto", "entry"] as const)("are reached at an entry each, with %s", async (route) => {
    await clientOf([...rig.cluster.brokers], { route }).sendToAll();
  });

  it("still get calls at an advertised address that leads to another of them", async () => {
    await rig.leadTo(() => rig.portOf(3));
    const { log, warnings } = clientOf([rig.entry]);
    const connection = await log.connection({ brokerId: 2 });
    const answer = connection.call("MetadataService", "getMetadata", {}, { timeoutMs: 60_000 });
    expect(await answer).toMatchObject({ brokerId: 3 });
    expect(warnings).toContainEqual(expect.stringMatching(`leads to broker 3.*${reason}`));
  });
});
