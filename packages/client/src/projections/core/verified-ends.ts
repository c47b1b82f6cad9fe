import type { Origin } from "../../core/origin.ts";

/**
 * Reads the topic setting `imported.from`, which is "SOURCE COPY END,END,...": two origins, and the
 * offset up to which the import has verified each partition. Returns those ends if the setting is
 * about these two origins. A restore may lose records, so its new origin voids the setting.
 */
export function verifiedEnds(
  setting: string,
  { source, copy }: { readonly source: Origin; readonly copy: Origin },
): readonly number[] | undefined {
  const prefix = `${source} ${copy} `;
  if (!setting.startsWith(prefix)) return undefined;
  const ends = setting.slice(prefix.length).split(",");
  return ends.every((end) => /^\d+$/.test(end)) ? ends.map(Number) : undefined;
}
