// Runs every call of the SDK and every command while another cluster has the advertised address.
// The list of calls is complete, which test/limits/options checks, and the commands are the examples in
// their own help. Each may work or fail, but none may reach the other cluster.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createProgram } from "../../../packages/cli/src/program.ts";
import { PASSWORD } from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { ADMIN_ROWS } from "../../kit/sdk-calls/admin-rows.ts";
import { CLIENT_ROWS } from "../../kit/sdk-calls/client-rows.ts";
import {
  callCounts,
  callsBeyondProbes,
  clientOf,
  startTwoClusters,
  type TwoClusters,
} from "./two-clusters.ts";

/** Commands with `--brokers` that run a server, write only local files, or need a Kafka cluster. */
const NOT_RUN = /^(?:dev|console|http|profile add|cluster restore-once|import kafka \w+)$/;

/** The arguments of commands whose first example needs a shell, or would change nothing here. */
const ARGUMENTS: Record<string, string> = {
  produce: "orders --file INPUT",
  "stream append": "accounts ann 1",
  "stream erasure": JSON.stringify({ topic: "accounts", partition: 0, offset: 0 }),
  "group reset-offsets": "billing --topic orders --to end",
  "queue add": "mail --file INPUT",
  "queue schedule": "mail nightly --cron @daily",
  "queue unschedule": "mail nightly",
  "cluster drain": "1",
  "access mode": "enforce",
};

/** A command line for each command that connects to a cluster. */
function commandLines(command = createProgram({} as never), path: string[] = []): string[] {
  const below = command.commands.flatMap((each) => commandLines(each, [...path, each.name()]));
  const name = path.join(" ");
  const flags = new Set(command.options.map(({ long }) => long));
  if (!flags.has("--brokers") || NOT_RUN.test(name)) return below;
  let help = "";
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  const example = new RegExp(`^  strata ${name}((?: [^\\s>]+)*)`, "m").exec(help)?.[1];
  const words = (ARGUMENTS[name] ?? example!).split(" ").filter((word) => word !== "--dry-run");
  const confirmations = ["--yes", "--execute"].filter((flag) => flags.has(flag));
  return [[name, ...words, ...confirmations].filter(Boolean).join(" "), ...below];
}

describe("the other cluster gets only probes", () => {
  let two: TwoClusters;

  beforeAll(async () => {
    two = await startTwoClusters();
    await using log = connect({ brokers: [two.own.address], logger: silentLogger });
    for (const name of ["orders", "orders.dlq", "clicks", "accounts"]) {
      await log.admin().createTopic({ name, partitions: 1, keyIndex: name === "accounts" });
    }
    for (const name of ["mail", "idle", "reports"])
      await log.admin().createQueue({ name, partitions: 1 });
    await log.admin().resetOffsets("billing", { topic: "orders", to: "earliest" });
    await two.leadTo(two.other);
  });

  afterAll(() => two?.stop());

  it("from every call of the SDK", async () => {
    let count = 0;
    for (const [name, row] of Object.entries({ ...CLIENT_ROWS, ...ADMIN_ROWS })) {
      // A direct client has no other way to its broker than the address of the other cluster.
      const log = clientOf([two.own], { route: "direct" });
      const scene = {
        log,
        logger: silentLogger,
        brokers: [two.own.address],
        fresh: () => `name-${count++}`,
      };
      await Promise.allSettled([(async () => await row.call({}, scene))()]);
      await Promise.allSettled([log.close({ timeoutMs: 0 })]);
      expect(await callsBeyondProbes(two.other), name).toEqual([]);
    }
    expect(await callCounts(two.other)).not.toEqual([]);
  });

  it("from every command", async () => {
    await clientOf([two.own]).access().init({ name: "ops", password: PASSWORD });
    const ops = clientOf([two.own], { auth: { user: "ops", password: PASSWORD } });
    await ops.access().setMode("enforce");
    const { token } = await ops.access().createToken({ user: "ops" });
    const variables = {
      STRATALOG_BROKERS: two.own.address,
      STRATALOG_TOKEN: token,
      STRATALOG_ROUTE: "direct",
    };
    const input = join(two.own.plan.directory, "input");
    await writeFile(input, "1\n");
    // Deletions come last, so that the other commands find what they work on.
    const rank = (line: string): number => Number(line.includes(" delete "));
    for (const line of commandLines().toSorted((a, b) => rank(a) - rank(b))) {
      const { code, stderr } = await runStrata(line.replace("INPUT", input), variables);
      expect.soft(code, `${line} is a valid command line: ${stderr}`).not.toBe(2);
      expect(await callsBeyondProbes(two.other), line).toEqual([]);
    }
  });
});
