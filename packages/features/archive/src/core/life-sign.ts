import { shape, type Shaped } from "@stratalog/base";
import { fixedHex } from "./object-name.ts";

/** How often one name is written. In a bucket with versioning, each write leaves a version. */
export const SIGNS_PER_OBJECT = 50;

/** What the controller's leader writes to the store again and again while it runs. */
const lifeSignShape = shape.object({
  brokerId: shape.integer(),
  /** The start of the broker that wrote it. */
  incarnation: shape.text,
  /** Counts the writes of that start, so that each differs from the last without a clock. */
  number: shape.integer(1),
  /** The sign changes within this time while the cluster runs. 0: the cluster has stopped. */
  changesWithinMs: shape.integer(0),
  /** The writer has noticed a second writer. */
  isContested: shape.flag,
});
export type LifeSign = Shaped<typeof lifeSignShape>;

/** The content of an object in `alive/`. `version` counts the writes under its name. */
export const storedSignShape = shape.object({ version: shape.integer(1), sign: lifeSignShape });

export function lifeSignsPrefix(clusterId: string): string {
  return `${clusterId}/alive/`;
}

export function lifeSignName(clusterId: string, slot: number): string {
  return lifeSignsPrefix(clusterId) + fixedHex(slot, 8);
}

/** Returns undefined for any other name. */
export function slotOfLifeSign(name: string): number | undefined {
  const [, slot] = /\/alive\/([0-9a-f]{8})$/.exec(name) ?? [];
  return slot === undefined ? undefined : Number.parseInt(slot, 16);
}

export function isSameSign(a: LifeSign | undefined, b: LifeSign | undefined): boolean {
  return a?.incarnation === b?.incarnation && a?.number === b?.number;
}
