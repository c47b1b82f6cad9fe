// Builds the Kafka clients for Python, Go and Rust, and fetches Kafka's own tools, into test-results.
// The tests would do so on demand, but then the compilers would run against their timeouts.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

// The test kit imports our packages, so they must be built first.
const setup = spawnSync(process.execPath, [join(root, "scripts", "setup.mjs")]);
if (setup.status !== 0) {
  process.stdout.write("`npm run setup` fails\n");
  process.exit(1);
}
const load = (name) => import(`../test/kit/outside/kafka/${name}.ts`);
const { pythonWithClients, builtGoClients, builtRustClient } = await load("installed-clients");
const { kafkaJars } = await load("kafka-jars");

try {
  await Promise.all([pythonWithClients(), builtGoClients(), builtRustClient(), kafkaJars()]);
} catch (error) {
  process.stdout.write(`Kafka's clients are not installed: ${error.message}\n`);
  process.exit(1);
}
