import { expect, it } from "vitest";
import { settingRule } from "./setting-rules.ts";

it("each list setting says what its own items are", () => {
  expect(settingRule("seeds").allowed).toBe("a list of id@host:port");
  expect(settingRule("remote.storage.ignored.clusters").allowed).toBe("a list of cluster ids");
});
