// What an operator learns before a token expires.
import { machineClock, machineTime } from "@stratalog/base";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import {
  type EnforcedCluster,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const DAY_MS = 86_400_000;

let rig: EnforcedCluster;
let behindMs = 1.9 * DAY_MS;
beforeAll(async () => {
  // Access control ignores `advance`, and reads `machineTime`.
  const clock = { ...machineClock, wallMs: () => machineClock.wallMs() - behindMs };
  const brokersClock = vi.spyOn(machineTime, "clock", "get").mockReturnValue(clock);
  rig = await startEnforced().finally(() => brokersClock.mockRestore());
});
afterAll(() => rig.stop());

function health(user: string) {
  return runStrata(`cluster health --wait 20 --brokers ${rig.cluster.addresses.join()}`, {
    STRATALOG_USER: user,
    STRATALOG_PASSWORD: PASSWORD,
  });
}

async function gauges(token: string): Promise<readonly string[]> {
  const headers = { authorization: `Bearer ${token}` };
  const page = await fetch(new URL("/metrics", rig.cluster.consoleUrls[0]), { headers });
  return (await page.text()).match(/(?<=^stratalog_access_tokens_expiring).*/gm) ?? [];
}

it("health and a gauge warn of a token until it has a successor, and only administrators see whose it is", async () => {
  await rig.user("monitor", "describe cluster");
  await rig.user("billing");
  const { token } = await rig.access.createToken({ user: "monitor" });
  const { id } = await rig.access.createToken({ user: "billing", lifetimeMs: 2 * DAY_MS });
  expect((await health("adm")).stderr).not.toContain("token");
  expect(await gauges(token)).toEqual(['{lifetime="brief"} 0', '{lifetime="long"} 0']);

  behindMs = 0;
  expect(await health("adm")).toMatchObject({
    code: 0,
    stdout: "healthy\n",
    stderr: expect.stringContaining(`warning: the token ${id} of user billing expires on`),
  });
  const { stderr } = await health("monitor");
  expect(stderr).toContain("warning: 1 token expires soon");
  expect(stderr).not.toMatch(new RegExp(`billing|${id}`));
  expect(await gauges(token)).toEqual(['{lifetime="brief"} 0', '{lifetime="long"} 1']);

  await rig.access.createToken({ user: "billing", lifetimeMs: 2 * DAY_MS });
  expect((await health("adm")).stderr).not.toContain("token");
  expect(await gauges(token)).toEqual(['{lifetime="brief"} 0', '{lifetime="long"} 0']);
});
