/** The kinds of failure that ask different things of an operator. */
export type StoreTrouble =
  | "unreachable"
  | "slow"
  | "overloaded"
  /** The store or the network spoiled a valid request, as with status 500. */
  | "faulty"
  | "refused"
  | "no-bucket"
  | "wrong-region"
  | "full"
  | "other";

const TRANSIENT: readonly StoreTrouble[] = ["unreachable", "slow", "overloaded", "faulty"];

/** A failed call of an object store. The message says what to check, and holds no secret. */
export class StoreFailure extends Error {
  override readonly name = "StoreFailure";
  readonly trouble: StoreTrouble;

  constructor(trouble: StoreTrouble, message: string) {
    super(message);
    this.trouble = trouble;
  }

  /** Whether the same call may succeed without an operator's help. */
  get isTransient(): boolean {
    return TRANSIENT.includes(this.trouble);
  }
}
