import type { AccessRefusal } from "@stratalog/client";
import { expect, test } from "vitest";
import { isGrantedSince } from "./granted-since.ts";

const grants = [{ right: "read", resource: "group", pattern: "night shift" }] as const;
const shop = { name: "shop", isEnabled: true, grants };
const seen = { event: "reported", user: "shop", needs: "any words", peer: "", lastMs: 0, count: 1 };

test.each<[Partial<AccessRefusal>, boolean]>([
  [{ right: "read", resource: "group", name: "night shift" }, true],
  [{ right: "read", resource: "group", name: "night" }, false],
  [{ right: "read", resource: "group", name: "" }, false],
  [{ right: "read", resource: "group" }, true],
  [{ right: "describe", resource: "cluster" }, false],
  [{ right: "read", resource: "of a later release", name: "night shift" }, false],
  [{ needsLogIn: true }, true],
  [{ needsLogIn: true, event: "denied" }, false],
])("the fields %j decide whether a refusal was granted since: %s", (fields, isGranted) => {
  const refusal = { ...seen, ...fields };
  expect(isGrantedSince(refusal, shop)).toBe(isGranted);
  expect(isGrantedSince(refusal, { ...shop, isEnabled: false })).toBe(false);
});
