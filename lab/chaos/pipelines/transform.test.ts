import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { runsLong } from "../../../test/kit/long-tests.ts";
import { repositoryRoot } from "../../../test/kit/skips.ts";

const isAsked = runsLong("transform through kill -9", "it starts a cluster twice");

it.skipIf(!isAsked)("transform writes each input once through kill -9", async () => {
  const args = "scripts/program.mjs lab chaos pipelines --from=1 --clients=transform".split(" ");
  args.push("--faults=kill of all,killed program");
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: repositoryRoot });
  expect(stdout).toContain("inputs that transform copied exactly once");
});
