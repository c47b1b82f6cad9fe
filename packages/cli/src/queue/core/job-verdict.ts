import type { JobError } from "@stratalog/client";

/** What a worker says of a job. "spare" gives it back after a failure that was not its fault. */
export type JobVerdict =
  | { readonly action: "done"; readonly result: unknown }
  | { readonly action: "release" | "abort" }
  | {
      readonly action: "retry" | "fail" | "spare";
      readonly error: JobError;
      readonly delayMs?: number | undefined;
    };
