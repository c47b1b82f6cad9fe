import { expect, test } from "vitest";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { RunningApplication } from "../../kit/loads/running-application.ts";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { addressesOf, host, MovingReader, PAGE } from "./moving-reader.ts";

const canBeSlow = runsLong("the manual's move to added brokers", "it runs six brokers");

test.runIf(canBeSlow)(
  "a cluster moves to added brokers as the manual says, and no send fails",
  async () => {
    await using s3 = await FakeS3.start();
    const reader = new MovingReader();
    await reader.deploy("--hosts log-1,log-2,log-3", s3);
    await using application = await RunningApplication.start(reader.options(addressesOf(1, 2, 3)));

    await reader.run(reader.step("1. Start the new brokers"));
    await reader.run(reader.step("2. Update your clients"));
    // A busy client finds the new brokers without the page's five minutes.
    const decommission = await reader.attempt(reader.step("3. Decommission the old brokers"));
    expect(decommission).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("brokers 1, 2, 3 left the cluster"),
      stderr: expect.stringContaining("less than five minutes ago. An idle client"),
    });
    expect(decommission.stderr).not.toContain("cannot use the archive");

    const seeds = codeOf(PAGE, "yaml")[0]!.replaceAll(/log-(\d)/g, (_, id) => host(Number(id)));
    reader.edit("broker/broker.yaml", (text) => text.replace(/^seeds: .*\n/m, seeds));
    await reader.run(reader.step("4. Clean up"));
    await application.keepsWorking();

    // The new script and the new files work, and so does the application's next deployment.
    await reader.run("./cluster.sh restart log-4");
    await application.redeploy(reader.options(addressesOf(4, 5, 6)));
    await application.finish();
    expect(application.failedSends).toEqual([]);
    await reader.expectBackupGoesOn(addressesOf(4, 5, 6));
  },
);
