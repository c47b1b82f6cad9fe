import { encodeUtf8 } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { hashKey, KeySet } from "./key-set.ts";

function add(keys: KeySet, key: string): string {
  return keys.add(encodeUtf8(`-${key}-`), 1, key.length + 1);
}

describe("KeySet", () => {
  it("keeps keys with equal hashes apart", () => {
    const twins = ["key1352869", "key1422006"];
    expect(new Set(twins.map((key) => hashKey(0, encodeUtf8(key), 0, key.length))).size).toBe(1);
    const keys = new KeySet(1_024, 0);
    expect(twins.map((key) => add(keys, key))).toEqual(["added", "added"]);
  });

  it("knows keys of every length after it has grown and filled up", () => {
    const keys = new KeySet(65_536, 7);
    let count = 0;
    while (add(keys, "k".repeat(count)) === "added") count++;
    expect(count).toBe(348);
    for (let at = 0; at < count; at++) expect(add(keys, "k".repeat(at))).toBe("known");
  });

  it("takes a first key that exceeds its memory, so that a pass always advances", () => {
    const keys = new KeySet(200, 0);
    const outcomes = ["k".repeat(500), "k".repeat(500), "a"].map((key) => add(keys, key));
    expect(outcomes).toEqual(["added", "known", "full"]);
  });
});
