import { CodedError } from "@stratalog/base";

/** Disk errors as Node's codes and LevelDB's words, with advice. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /\b(?:ENOSPC|EDQUOT)\b|No space left on device|quota exceeded/,
    "the disk is full: free some space, then start the broker again",
  ],
  [
    /\bEIO\b|Input\/output error/,
    "the disk is failing: check the system log, then replace the disk or start the broker again",
  ],
];

/** The error for a start that failed because of the broker's disk; undefined for other reasons. */
export function diskFailure(error: unknown): CodedError | undefined {
  const reasons: string[] = [];
  for (let each = error; each instanceof Error; each = each.cause) reasons.push(each.message);
  const advice = ADVICE.find(([pattern]) => reasons.some((reason) => pattern.test(reason)))?.[1];
  if (advice === undefined) return undefined;
  return new CodedError("DIRECTORY_UNUSABLE", `${reasons[0]}; ${advice}`, { cause: error });
}
