// The commands and the program of the guide to HTTP, as they are printed.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { liveEvents } from "../../../examples/worker/live-events.ts";
import { codeOf, commandsOf } from "../../kit/repository/told-commands.ts";
import { canRun, repositoryRoot } from "../../kit/skips.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { GUIDE, startCommand } from "./guide-shell.ts";

const hasCurl = canRun({
  need: "curl",
  isMet: spawnSync("curl", ["--version"]).status === 0,
  name: "the commands of the guide to HTTP",
  reason: "there is no `curl` on the PATH",
});

it("has a Worker that follows events on a cluster without access control", async () => {
  await using cluster = await startTestCluster({ http: true });
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders", keyIndex: true });
  using sent = vi.spyOn(globalThis, "fetch");
  const env = { STRATALOG_URL: cluster.httpUrl };
  const answer = await liveEvents(new Request("http://shop.test/events"), "c-1", env);
  expect(answer.headers.get("content-type")).toBe("text/event-stream");
  expect(sent.mock.calls[0][1].headers).not.toHaveProperty("authorization");
  await answer.body.cancel();
});

it.skipIf(!hasCurl)("has commands and programs that do what it says", async () => {
  await using cluster = await startTestCluster({ http: true });
  const local = (text: string) => text.replaceAll(":9640", `:${new URL(cluster.httpUrl).port}`);
  const env = { STRATALOG_BROKERS: cluster.addresses.join(","), no_proxy: "127.0.0.1" };
  const run = async (command = "") => {
    const { code, stdout, stderr } = await startCommand(local(command), { env }).finished;
    expect(code, stderr).toBe(0);
    return command.startsWith("curl") ? JSON.parse(stdout) : stdout;
  };

  const [topic, queue, send, read, append, add, follow = "", ...others] = commandsOf(GUIDE);
  expect(others).toEqual([]);
  await run(topic);
  await run(queue);
  expect(await run(send)).toMatchObject({ duplicate: false });
  expect(await run(send)).toMatchObject({ duplicate: true });
  expect((await run(read)).records).toMatchObject([{ key: "c-1", value: { order: "o-17" } }]);
  expect(await run(append)).toHaveProperty("revision");
  expect(await run(append)).toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
  expect(await run(add)).toHaveProperty("job");

  const following = startCommand(local(follow), { env });
  onTestFinished(() => void following.child.kill());
  await following.says("event: caughtUp");
  const [program = "", command = ""] = codeOf(GUIDE, "js");
  const cwd = join(repositoryRoot, "examples");
  const runProgram = (text: string) =>
    new RunningProgram(process.execPath, ["--input-type=module", "-e", local(text)], { cwd })
      .finished;
  expect(await runProgram(program)).toEqual({
    code: 0,
    stdout: "{ type: 'placed', order: 'o-19' }\n{ type: 'mailed', order: 'o-19' }\n",
    stderr: "",
  });
  await following.says('"type":"mailed"');
  expect(following.stdout.match(/o-\d+/g)?.toSorted()).toEqual(["o-17", "o-18", "o-19", "o-19"]);
  expect(await runProgram(command)).toEqual({
    code: 0,
    stdout: "[ 'cancelled', 'cancelled' ]\nevent { type: 'cancelled', order: 'o-20' }\n",
    stderr: "",
  });
});
