// The bundle of the test cluster, in a process that imitates another platform.
import { expect, it } from "vitest";
import { RunningProgram } from "../../kit/strata/strata-process.ts";

const WINDOWS_PATHS = `
  const Module = require("node:module");
  const { win32 } = require("node:path");
  const load = Module._load;
  Module._load = (name, parent, ...rest) =>
    name === "node:path" && /packages.testing/.test(parent.filename) ? win32 : load(name, parent, ...rest);`;

/** In Jest, the global classes are not those of the errors that Node's modules throw. */
const OTHER_REALM = `
  for (const name of ["Error", "RangeError", "AggregateError"]) {
    globalThis[name] = require("node:vm").runInNewContext(name);
  }`;

it.each([
  ["with the paths of Windows", WINDOWS_PATHS, "memory"],
  ["in another realm than Node's modules", OTHER_REALM, "directory"],
])("a test cluster keeps a record through a restart %s", async (_name, prelude, storage) => {
  const program = `${prelude}
    require("@stratalog/testing").startTestCluster({ storage: "${storage}" }).then(async (cluster) => {
      const log = cluster.connect();
      await log.admin().createTopic({ name: "orders", partitions: 1 });
      await log.producer().send({ topic: "orders", value: 1 });
      await cluster.killBroker(1);
      await cluster.startBroker(1);
      const { offset } = await log.producer().send({ topic: "orders", value: 2 });
      console.log("offset " + offset);
      await cluster.stop();
    });`;
  const args = ["--max-old-space-size=256", "--input-type=commonjs", "-e", program];
  const { code, stdout, stderr } = await new RunningProgram(process.execPath, args).finished;
  expect({ code, stdout, stderr }).toEqual({
    code: 0,
    stdout: "offset 1\n",
    stderr: expect.any(String),
  });
});
