import { CodedError } from "@stratalog/base";
import type { Resumed, Resumption } from "./resumption.ts";

const ALL = "*";

/** Names of groups and queues. `*` stands for all that the other list does not name. */
export interface ResumeChoices {
  /** These process all restored records again. */
  readonly rewind?: readonly string[] | undefined;
  /** These keep their newest backup, even if its output is lost. */
  readonly keepNewest?: readonly string[] | undefined;
}

type Choices = Pick<Resumption, "rewind" | "keepNewest">;

export function sortedChoices({ rewind, keepNewest }: ResumeChoices): Choices {
  return {
    rewind: [...new Set(rewind)].toSorted(),
    keepNewest: [...new Set(keepNewest)].toSorted(),
  };
}

export function areSameChoices(a: ResumeChoices, b: ResumeChoices): boolean {
  return JSON.stringify(sortedChoices(a)) === JSON.stringify(sortedChoices(b));
}

export function choiceFor({ rewind, keepNewest }: Choices, name: string) {
  for (const given of [name, ALL]) {
    if (rewind.includes(given)) return "start";
    if (keepNewest.includes(given)) return "newest";
  }
  return undefined;
}

/** Throws INVALID_REQUEST for a name that is unknown, or in both lists. */
export function checkChoices({ rewind, keepNewest }: Choices, known: readonly Resumed[]): void {
  const both = rewind.find((name) => keepNewest.includes(name));
  if (both !== undefined) {
    const message = `both --rewind and --keep-newest name ${both}: choose one`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const names = new Set(known.map(({ name }) => name));
  const unknown = [...rewind, ...keepNewest].find((name) => name !== ALL && !names.has(name));
  if (unknown === undefined) return;
  const message = `the backup has no group or queue ${unknown}; it has ${[...names].join(", ") || "none"}`;
  throw new CodedError("INVALID_REQUEST", message);
}
