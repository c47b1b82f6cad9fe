import type { SendResult } from "../core/send-result.ts";
import type { StreamDependencies } from "./stream-dependencies.ts";

/**
 * Drops an entity's cached state, and erases its snapshots once `marked`, its own mark, is stored.
 * Resolves with the place of the snapshots' mark, if the stream has snapshots.
 */
export async function eraseState<Event, Input, State>(
  { states }: StreamDependencies<Event, Input, State>,
  key: Uint8Array,
  marked: Promise<unknown>,
): Promise<readonly SendResult[]> {
  const dropped = marked.finally(() => states?.drop(key));
  const [, place] = await Promise.all([dropped, states?.snapshots?.erase(key, marked)]);
  return place === undefined ? [] : [place];
}
