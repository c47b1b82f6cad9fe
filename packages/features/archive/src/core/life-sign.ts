import { shape, type Shaped } from "@stratalog/base";

/** The content of the object `alive`, which the controller's leader rewrites while it runs. */
export const lifeSignShape = shape.object({
  brokerId: shape.integer(),
  /** The start of the broker that wrote it. */
  incarnation: shape.text,
  /** Counts the writes of that start, so that each differs from the last without a clock. */
  number: shape.integer(1),
  /** The object changes within this time while the cluster runs. 0: the cluster has stopped. */
  changesWithinMs: shape.integer(0),
  /** The writer has noticed a second writer. */
  isContested: shape.flag,
});
export type LifeSign = Shaped<typeof lifeSignShape>;

export function lifeSignName(clusterId: string): string {
  return `${clusterId}/alive`;
}

export function isSameSign(a: LifeSign | undefined, b: LifeSign | undefined): boolean {
  return a?.incarnation === b?.incarnation && a?.number === b?.number;
}
