import type { ObjectStore } from "@stratalog/object-store";
import { type LifeSign, lifeSignName, lifeSignShape } from "../core/life-sign.ts";
import { sealJson, unsealJson } from "../core/sealed-json.ts";
import { readTwice } from "./read-twice.ts";

/** Resolves with undefined if the object is missing, and rejects with STORAGE_DAMAGED. */
export function readLifeSign(store: ObjectStore, clusterId: string): Promise<LifeSign | undefined> {
  const name = lifeSignName(clusterId);
  return readTwice(async () => {
    const bytes = await store.get(name);
    return bytes && unsealJson(name, bytes, lifeSignShape);
  });
}

export function writeLifeSign(store: ObjectStore, clusterId: string, sign: LifeSign) {
  return store.put(lifeSignName(clusterId), [sealJson(sign)]);
}
