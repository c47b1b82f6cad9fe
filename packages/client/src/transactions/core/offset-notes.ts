/** What a transform with states says about a partition, at the end of its offsets' metadata. */
export interface OffsetNotes {
  /** The groups in front of it. A restart must know them before it has read any of their results. */
  readonly after: readonly string[];
  /** Since when the use of keys has been stored. A run without `idleMs` leaves it out. */
  readonly idleSinceMs: number | undefined;
  /** When `onExpiry` is due next. A later transform waits for that before its own deadlines pass. */
  readonly nextExpiryMs: number | undefined;
}

/** The end of an offset's metadata. It is empty if there is nothing to say. */
export function notesText({ after, idleSinceMs, nextExpiryMs }: OffsetNotes): string {
  const groups = after.length === 0 ? undefined : after;
  const text = JSON.stringify({ after: groups, idleSinceMs, nextExpiryMs });
  return text === "{}" ? "" : ` ${text}`;
}

/** The notes in an offset's metadata, which any program may have written. */
export function notesIn(metadata: string): OffsetNotes {
  const start = metadata.indexOf(" {");
  const given = Object(start < 0 ? undefined : jsonOrNothing(metadata.slice(start)));
  const { after, idleSinceMs, nextExpiryMs } = given as Record<keyof OffsetNotes, unknown>;
  return {
    after: groupNames(after),
    idleSinceMs: typeof idleSinceMs === "number" ? idleSinceMs : undefined,
    nextExpiryMs: typeof nextExpiryMs === "number" ? nextExpiryMs : undefined,
  };
}

/** The names in a JSON list. Any other text has none. */
export function groupsIn(text: string): readonly string[] {
  return groupNames(jsonOrNothing(text));
}

function groupNames(given: unknown): readonly string[] {
  const list: readonly unknown[] = Array.isArray(given) ? given : [];
  return list.filter((each): each is string => typeof each === "string" && each !== "");
}

function jsonOrNothing(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
