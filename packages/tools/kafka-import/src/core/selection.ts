import { importError } from "./import-error.ts";
import type { SourceTopic, SourceView } from "./source-info.ts";

/** The topics and groups to import. In a pattern, `*` matches any characters. */
export interface ImportSelection {
  readonly topics: readonly string[];
  readonly excludedTopics?: readonly string[];
  readonly excludedGroups?: readonly string[];
}

/** Whether one of the patterns matches the whole name. */
export function matchesAny(patterns: readonly string[] = [], name: string): boolean {
  return patterns.some((pattern) => matches(pattern, name));
}

/** Whether a selection takes a topic of this name. */
export function isChosen({ topics, excludedTopics }: ImportSelection, name: string): boolean {
  return matchesAny(topics, name) && !matchesAny(excludedTopics, name);
}

/** The chosen topics, by name. Kafka's own topics are never among them. */
export function chosenTopics(view: SourceView, selection: ImportSelection): readonly SourceTopic[] {
  return usersTopics(view)
    .filter(({ name }) => isChosen(selection, name))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** Throws if a pattern matches no topic, which usually means a typo or a missing permission. */
export function checkSelection(view: SourceView, selection: ImportSelection): void {
  const names = usersTopics(view).map(({ name }) => name);
  const idle = selection.topics.find((pattern) => !names.some((name) => matches(pattern, name)));
  if (idle !== undefined) {
    const message = `the source has no topic ${idle}, or its user may not describe it`;
    throw importError("UNKNOWN_TOPIC_OR_PARTITION", message);
  }
  if (chosenTopics(view, selection).length === 0) {
    throw importError("INVALID_REQUEST", "every topic that is named is also excluded");
  }
}

function usersTopics({ topics }: SourceView): readonly SourceTopic[] {
  return [...topics.values()].filter(({ isInternal }) => !isInternal);
}

function matches(pattern: string, name: string): boolean {
  const [first = "", ...rest] = pattern.split("*");
  const last = rest.pop();
  if (last === undefined) return name === first;
  if (!name.startsWith(first)) return false;
  let position = first.length;
  for (const part of rest) {
    const found = name.indexOf(part, position);
    if (found < 0) return false;
    position = found + part.length;
  }
  return name.slice(position).endsWith(last);
}
