import { CodedError, type ErrorCode } from "@stratalog/base";

/** Why a line of the file cannot be applied. */
export interface Problem {
  readonly line: number;
  readonly code: ErrorCode;
  readonly message: string;
}

/** Collects problems, so that one run reports all of them. */
export class Problems {
  readonly #found = new Map<string, Problem>();

  /** Sorted by line. A value that is used through several aliases is reported once. */
  get all(): readonly Problem[] {
    return [...this.#found.values()].toSorted((a, b) => a.line - b.line);
  }

  get count(): number {
    return this.#found.size;
  }

  /** Returns undefined, which a reader can return in place of the value. */
  add(line: number, message: string, code: ErrorCode = "INVALID_CONFIG"): undefined {
    this.#found.set(`${line} ${message}`, { line, code, message });
    return undefined;
  }

  /** The result of a check that throws its refusal, or undefined after a refusal. */
  attempt<Result>(line: number, check: () => Result): Result | undefined {
    try {
      return check();
    } catch (error) {
      if (!CodedError.is(error)) throw error;
      return this.add(line, error.message);
    }
  }
}
