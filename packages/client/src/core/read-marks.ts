import { CodedError } from "@stratalog/base";
import { ERASE_HEADER, type RecordHeader } from "@stratalog/record-batch";

/**
 * Tags the erasure headers that readers hand out, and their values. A forwarded mark has the same
 * bytes as a deliberate one, so only this tells a producer which of the two it got. The symbol is
 * global, because the fetch client is a bundle of its own.
 */
const WAS_READ = Symbol.for("stratalog.erase.read");

/** Tags the erasure header among those of a record that was read. */
export function noteReadMark(headers: readonly RecordHeader[]): void {
  for (const header of headers) {
    if (header.key !== ERASE_HEADER) continue;
    for (const part of [header, header.value]) {
      if (part !== null) Reflect.defineProperty(part, WAS_READ, { value: true });
    }
  }
}

/** Whether a header to send is the erasure header of a record that was read. */
export function isReadMark(header: { readonly key: string; readonly value: unknown }): boolean {
  return header.key === ERASE_HEADER && (WAS_READ in header || WAS_READ in Object(header.value));
}

export function forwardedMark(topic: string): CodedError {
  const message =
    `this record is a copy of an erasure mark, and would also erase the newer events of its key in ` +
    `${topic}: leave it out, or erase on purpose with a stream's delete(key, { erase: true })`;
  return new CodedError("INVALID_REQUEST", message, { details: { topic } });
}
