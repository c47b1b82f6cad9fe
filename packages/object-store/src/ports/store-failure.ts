/** The kinds of failure that ask different things of an operator. */
export type StoreTrouble =
  | "unreachable"
  | "slow"
  | "overloaded"
  | "refused"
  | "no-bucket"
  | "wrong-region"
  | "full"
  | "other";

/** A failed call of an object store. The message says what to check, and holds no secret. */
export class StoreFailure extends Error {
  override readonly name = "StoreFailure";
  readonly trouble: StoreTrouble;

  constructor(trouble: StoreTrouble, message: string) {
    super(message);
    this.trouble = trouble;
  }
}
