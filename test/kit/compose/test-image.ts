import { canRun, isRequired } from "../skips.ts";
import { prepareBaseImage } from "./base-image.ts";
import { type Engine, execute, findEngine } from "./engine.ts";

/** The engine, if STRATALOG_REQUIRE=docker asks for the tests `name`. Otherwise notes their skip. */
export function requiredEngine(name: string): Engine | undefined {
  const engine = isRequired("docker") ? findEngine() : undefined;
  const reason = isRequired("docker")
    ? "no engine with compose answers"
    : "takes minutes: STRATALOG_REQUIRE=docker";
  canRun({ need: "docker", isMet: engine !== undefined, name, reason });
  return engine;
}

/** Like `requiredEngine`, for tests that run `docker compose`. */
export function hasComposePlugin(name: string): boolean {
  const engine = requiredEngine(name);
  if (engine === undefined) return false;
  const reason = "needs the plugin `docker compose`, not the program docker-compose";
  return canRun({ need: "compose-plugin", isMet: engine.compose.length === 2, name, reason });
}

/** The image that STRATALOG_IMAGE names, or else one that is built from this clone. */
export async function testImage(): Promise<string> {
  const named = process.env["STRATALOG_IMAGE"];
  if (named !== undefined) return named;
  // `init compose` turns its safeguards on only for a tag from 0.7 on.
  const image = "stratalog:0.7-compose-test";
  const base = `--build-arg=BASE_IMAGE=${(await prepareBaseImage()).reference}`;
  const flags = ["--network=host", "--file=cluster/Dockerfile", base, `--tag=${image}`];
  await execute(["docker", "build", ...flags, "."]);
  return image;
}
