import type { ArchivedRange } from "@stratalog/broker";

const NAMED_MAX = 10;

/** Names a partition's lost objects, and the gaps that it is restored with. */
export function gapNotes(
  name: string,
  { lostObjects = [], gaps = [] }: ArchivedRange,
): readonly string[] {
  const objects = lostObjects.map((lost) => {
    const what = lost.isMissing ? `${lost.object}* is missing` : `${lost.object} is damaged`;
    return `the object ${what} (offsets ${offsetsText(lost)})`;
  });
  const notes = shortened(objects).map((text) => `${name}: ${text}`);
  if (gaps.length === 0) return notes;
  return [
    ...notes,
    `${name} is restored without offsets ${shortened(gaps.map(offsetsText)).join(", ")}`,
  ];
}

function offsetsText(range: { readonly fromOffset: number; readonly endOffset: number }): string {
  return `${range.fromOffset} to ${range.endOffset - 1}`;
}

function shortened(texts: readonly string[]): readonly string[] {
  if (texts.length <= NAMED_MAX) return texts;
  return [...texts.slice(0, NAMED_MAX), `and ${texts.length - NAMED_MAX} more, which --json lists`];
}
