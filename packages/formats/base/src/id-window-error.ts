import { CodedError } from "./coded-error.ts";

/** Refuses to delete records whose message ids still count, in a broker and in a dry run. */
export function idWindowError(topic: string, details: CodedError["details"]): CodedError {
  const message =
    `topic ${topic} keeps the records of its message.id.window.ms, here from offset ` +
    `${details["firstNeededOffset"]} on; delete fewer, or shorten the window`;
  return new CodedError("INVALID_REQUEST", message, { details: { ...details, topic } });
}
