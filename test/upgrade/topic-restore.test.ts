import { pathToFileURL } from "node:url";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { strata } from "../kit/strata/strata-process.ts";

const OLD = releasedProgram("0.6.0", "the restore of a topic into release 0.6.0") ?? "";

it.skipIf(OLD === "")("a topic is not restored into a cluster of release 0.6.0", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1 });
  cluster.broker(1).program = OLD;
  await cluster.startAll();
  const places = [
    "--from",
    pathToFileURL(cluster.directory).href,
    "--brokers",
    cluster.addresses[0],
  ];
  const refused = await strata([
    "topic",
    "restore",
    "orders",
    "--at",
    "-1s",
    ...places,
    "--execute",
  ]);
  expect(refused.stderr).toContain("needs feature level 7, and the cluster is at 6");
  expect(refused.code).not.toBe(0);
  await using log = connect({ brokers: cluster.addresses });
  expect(await log.admin().listTopics()).toEqual([]);
});
