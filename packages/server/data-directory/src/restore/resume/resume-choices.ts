import { CodedError } from "@stratalog/base";
import type { Resumed, Resumption } from "./resumption.ts";

const ALL = "*";

/** Names of groups and queues. `*` stands for all that no other list names. */
export interface ResumeChoices {
  /** These process all restored records again. */
  readonly rewind?: readonly string[] | undefined;
  /** These keep their newest backup, even if its output is lost. */
  readonly keepNewest?: readonly string[] | undefined;
  /** These write to no topic whose records are lost, so the verified backup is safe for them. */
  readonly resume?: readonly string[] | undefined;
}

type Choices = Pick<Resumption, "rewind" | "keepNewest" | "resume">;

export function sortedChoices({ rewind, keepNewest, resume = [] }: ResumeChoices): Choices {
  return {
    rewind: [...new Set(rewind)].toSorted(),
    keepNewest: [...new Set(keepNewest)].toSorted(),
    ...(resume.length > 0 && { resume: [...new Set(resume)].toSorted() }),
  };
}

export function areSameChoices(a: ResumeChoices, b: ResumeChoices): boolean {
  return JSON.stringify(sortedChoices(a)) === JSON.stringify(sortedChoices(b));
}

export function choiceFor({ rewind, keepNewest, resume = [] }: Choices, name: string) {
  for (const given of [name, ALL]) {
    if (rewind.includes(given)) return "start";
    if (keepNewest.includes(given)) return "newest";
    if (resume.includes(given)) return "verified";
  }
  return undefined;
}

/** Throws INVALID_REQUEST for a name that is unknown, or in several lists. */
export function checkChoices(choices: Choices, known: readonly Resumed[]): void {
  const given = [...choices.rewind, ...choices.keepNewest, ...(choices.resume ?? [])];
  const twice = given.find((name, index) => given.indexOf(name) < index);
  if (twice !== undefined) {
    const message = `several of --rewind, --keep-newest and --resume name ${twice}: choose one`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const names = new Set(known.map(({ name }) => name));
  const unknown = given.find((name) => name !== ALL && !names.has(name));
  if (unknown === undefined) return;
  const message = `the backup has no group or queue ${unknown}; it has ${[...names].join(", ") || "none"}`;
  throw new CodedError("INVALID_REQUEST", message);
}
