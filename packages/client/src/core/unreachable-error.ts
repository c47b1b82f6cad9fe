import { CodedError } from "@stratalog/base";

/** Shortens an error message to the operating system's error code, where it has one. */
export function brief(message: string): string {
  return /\bE[A-Z]{4,}\b/.exec(message)?.[0] ?? message;
}

/** The error of a call that no broker answered. */
export function unreachableError(failures: readonly string[]): CodedError {
  return new CodedError(
    "BROKER_NOT_AVAILABLE",
    `no broker answered: ${failures.join(", ")}. Is the cluster running, and are these its ` +
      "client addresses?",
  );
}
