import { accept, refuse, shape, type Shaped } from "@stratalog/base";
import { uuidShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import type { CommandResult } from "./command-result.ts";

/** Allows every broker to store and send what a feature level adds. */
export const raiseFeatureLevelShape = shape.object({
  level: shape.integer(1),
  /** The brokers that support this level, each by its incarnation: the id of its current start. */
  ready: shape.list(uuidShape),
});
export type RaiseFeatureLevel = Shaped<typeof raiseFeatureLevelShape>;

/**
 * Raises the level by one. The command is refused when a registered incarnation is missing from
 * `ready`: that broker may have restarted with an older release since the list was made. Repeating
 * it changes nothing.
 */
export function handleRaiseFeatureLevel(
  image: MetadataImage,
  { level, ready }: RaiseFeatureLevel,
): CommandResult<{ readonly featureLevel: number }> {
  const { featureLevel } = image;
  if (level <= featureLevel) return accept([], { featureLevel });
  if (level > featureLevel + 1) {
    const message = `the feature level goes from ${featureLevel} to ${featureLevel + 1} first`;
    return refuse("INVALID_REQUEST", message);
  }
  const isReady = new Set(ready);
  for (const { brokerId, incarnation } of image.brokers.values()) {
    if (isReady.has(incarnation)) continue;
    const message = `broker ${brokerId} has not reported that it runs at feature level ${level}`;
    return refuse("UNSUPPORTED_VERSION", message);
  }
  return accept([{ type: "feature-level-raised", level }], { featureLevel: level });
}
