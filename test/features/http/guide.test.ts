// The commands and the program of the guide to HTTP, as they are printed.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { PAGE } from "../../../examples/worker/page.ts";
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

it("shows the page of the example", () => {
  const [html] = codeOf(GUIDE, "html");
  expect(PAGE).toContain(html);
});

it.skipIf(!hasCurl)("has commands and a program that do what it says", async () => {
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
  const [program = ""] = codeOf(GUIDE, "js");
  const args = ["--input-type=module", "-e", local(program)];
  const cwd = join(repositoryRoot, "examples");
  expect(await new RunningProgram(process.execPath, args, { cwd }).finished).toEqual({
    code: 0,
    stdout: "{ type: 'placed', order: 'o-19' }\n{ type: 'mailed', order: 'o-19' }\n",
    stderr: "",
  });
  await following.says('"type":"mailed"');
  expect(following.stdout.match(/o-\d+/g)?.toSorted()).toEqual(["o-17", "o-18", "o-19", "o-19"]);
});
