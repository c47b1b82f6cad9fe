import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedClient, releasedProgram } from "../kit/repository/releases.ts";

const OLD = releasedProgram("0.6.0", "deletion protection beside release 0.6.0") ?? "";
const BANK = { name: "bank", deletionProtection: true };

it.skipIf(OLD === "")(
  "a broker of 0.6.0 creates nothing that should be protected",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    cluster.broker(1).program = OLD;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    await expect(log.admin().createTopic(BANK)).rejects.toMatchObject({ code: "INVALID_CONFIG" });
    await expect(log.admin().createQueue(BANK)).rejects.toThrow("feature level 7");
    expect(await log.admin().listTopics()).toEqual([]);
  },
  120_000,
);

it.skipIf(OLD === "")(
  "SDK 0.6.0 does not retry a refused deletion",
  async () => {
    await using cluster = await startTestCluster();
    await using old = await releasedClient(OLD, cluster.addresses);
    await cluster.connect().admin().createTopic(BANK);
    const refusal = { code: "INVALID_REQUEST", retriable: false, outcomeUnknown: false };
    await expect(old.admin().deleteTopic("bank")).rejects.toMatchObject(refusal);
    await expect(old.admin().deleteRecords("bank", { before: "latest" })).rejects.toMatchObject(
      refusal,
    );
  },
  120_000,
);
