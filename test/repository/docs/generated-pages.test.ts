import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { API_FOLDER, GENERATORS, ROOT } from "../../../scripts/docs/generators.ts";

it.each(Object.entries(GENERATORS))("the reference is up to date: %s", async (name, generate) => {
  const pages = await generate();
  const advice = `is stale; run \`npm run docs -- ${name}\``;
  if (name === "api") {
    const present = readdirSync(join(ROOT, API_FOLDER)).map((file) => `${API_FOLDER}/${file}`);
    expect(present.toSorted(), `${API_FOLDER} ${advice}`).toEqual(Object.keys(pages).toSorted());
  }
  for (const [path, text] of Object.entries(pages)) {
    expect(readFileSync(join(ROOT, path), "utf8"), `${path} ${advice}`).toBe(text);
  }
});
