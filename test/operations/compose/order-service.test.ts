// Follows the README of the example service, and compares each output with the command's comment.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { hasImage, prepareBaseImage } from "../../kit/compose/base-image.ts";
import { execute } from "../../kit/compose/engine.ts";
import { requiredEngine } from "../../kit/compose/test-image.ts";

const POSTGRES = "postgres:17";
const BROKER_PORTS = ["PORT", "KAFKA_PORT", "HTTP_PORT"].flatMap((kind) =>
  [1, 2, 3].map((id) => `STRATALOG_${kind}_${id}`),
);
/** A reader waits for the reservation before paying. */
const UNTIL_RESERVED = `for _ in $(seq 50); do
  api GET "/orders?email=ann@example.com" | grep -q reserved && break; sleep 1
done`;

const engine = requiredEngine("the example service on a container engine");

it.skipIf(engine === undefined)(
  "the order service works as its README says",
  { timeout: DEADLINES.longTestMs },
  async ({ skip }) => {
    skip(!(await hasImage(POSTGRES)), `needs \`docker pull ${POSTGRES}\``);
    const readme = readFileSync(join(repositoryRoot, "examples/orders/README.md"), "utf8");
    const [up, place, ...rest] = [...readme.matchAll(/```console\n(.*?)```/gs)].map(
      ([, code]) => code,
    );
    const ports = await freePorts(BROKER_PORTS.length);
    const environment = {
      ...Object.fromEntries(BROKER_PORTS.map((name, at) => [name, String(ports[at])])),
      COMPOSE_PROJECT_NAME: `orders-test-${process.pid}`,
      STRATALOG_BASE_IMAGE: (await prepareBaseImage()).reference,
      STRATALOG_BUILD_NETWORK: "host",
      STRATALOG_IMAGE: "stratalog:orders-test",
    };
    const run = (script: string) =>
      execute(["sh", "-ec", `cd examples/orders\n${script}`], environment);
    onTestFinished(async () => {
      await run("docker compose down -v --rmi local");
    });
    await run(up);
    const script = [place, UNTIL_RESERVED, ...rest].join("\n");
    const promised = [...script.matchAll(/ # (.*)/g)].map(([, text]) =>
      expect.stringContaining(text),
    );
    expect((await run(script)).trim().split("\n")).toEqual(promised);
  },
);
