import { expect, test } from "vitest";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { RunningApplication } from "../../kit/loads/running-application.ts";
import { addressesOf, MovingReader } from "./moving-reader.ts";

test("a stopped cluster moves to other hosts as the manual says, and its application continues", async () => {
  await using s3 = await FakeS3.start();
  const reader = new MovingReader();
  await reader.deploy("--hosts log-4,log-5,log-6", s3);
  await using application = await RunningApplication.start(reader.options(addressesOf(4, 5, 6)));

  await reader.stopAndCopy(application, (commands) =>
    commands.replaceAll(/broker-(\d)/g, (_, id) => `log-${Number(id) + 3}`),
  );

  await application.redeploy(reader.options(addressesOf(1, 2, 3)));
  await application.finish();
  expect(application.failedSends).toEqual([]);
  await reader.expectBackupGoesOn(addressesOf(1, 2, 3));
});

test("the script copies no running broker, overwrites no data, and keeps no part of a copy", async () => {
  const reader = new MovingReader();
  await reader.run("strata init compose production --hosts log-1,log-2,log-3", reader.home);
  const failure = async (commands: string) => {
    const { code, stderr } = await reader.attempt(commands);
    expect(code, commands).toBe(1);
    return stderr;
  };
  const onFirst = (command: string) =>
    `ssh log-1 'cd production-broker && docker compose ${command}'`;
  await reader.run("./cluster.sh copy log-1");
  expect(await failure("./cluster.sh save-data log-1")).toContain("its volume is empty");

  await reader.run(onFirst("up -d"));
  await expect.poll(() => reader.run(onFirst("logs"))).not.toBe("");
  expect(await failure("./cluster.sh save-data log-1")).toContain("Stop all brokers first");
  expect(await failure("./cluster.sh load-data log-1")).toContain("is running");

  await reader.run("./cluster.sh stop log-1 && ./cluster.sh save-data log-1 > saved");
  expect(await failure("./cluster.sh load-data log-1 < saved")).toContain("is not empty");
  for (const spoiled of [
    "head -c $(($(wc -c < saved) - 4)) saved",
    "echo incomplete | cat saved -",
  ]) {
    expect(await failure(`${spoiled} | ./cluster.sh load-data log-2`)).toContain("did not arrive");
  }
  expect(await reader.run("./cluster.sh load-data log-2 < saved")).toContain("loaded the data");
});
