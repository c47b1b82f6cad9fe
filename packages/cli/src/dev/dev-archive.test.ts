import { resolve } from "node:path";
import { loadBrokerConfig } from "@stratalog/broker";
import { expect, it } from "vitest";
import { archiveFlags } from "./dev-archive.ts";

it("--archive names a directory from here, whatever its characters", () => {
  const flags = archiveFlags({ data: "d", set: [], archive: "old logs #1 100%" });
  const { archive } = loadBrokerConfig({ flags: ["node.id=1", "data.dir=d", ...flags] });
  expect(archive).toMatchObject({ store: { path: resolve("old logs #1 100%") } });
});

it.each([
  ["", [], "needs a directory"],
  ["s3://logs", [], "for a URL, use --set"],
  ["history", ["remote.storage.url=s3://logs"], "two stores"],
])("--archive %j with %j is refused", (archive, set, message) => {
  expect(() => archiveFlags({ data: "d", set, archive })).toThrow(message);
});
