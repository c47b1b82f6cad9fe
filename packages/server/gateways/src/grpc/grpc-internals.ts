/**
 * Private fields of grpc-js that the client port uses. The library has no option for a server's
 * receive windows, for the memory of incomplete requests, or to end a stream whose client does not
 * read. Every function checks the field first, and its caller logs what a version lacks. A test
 * checks the installed version.
 */

/** The part of a Node HTTP/2 stream used here. */
export interface CallStream {
  /** Undefined once the stream is closed. */
  readonly session: object | undefined;
  readonly writableLength: number;
  readonly headersSent: boolean;
  /** False once the stream is ended or destroyed. */
  readonly writable: boolean;
  readonly destroyed: boolean;
  cork(): void;
  uncork(): void;
  write(chunk: Uint8Array, callback?: (error?: Error | null) => void): unknown;
  /** Resets the stream. */
  close(code: number): void;
  once(event: "close", listener: () => void): unknown;
}

/** Assembles a call's messages from received bytes. */
export interface CallDecoder {
  /** Returns the messages that are complete now, each with its prefix. */
  write(bytes: Buffer): readonly Buffer[];
}

/** Reads a field by name, including private ones. */
export function privateField(owner: object, name: string): unknown {
  // The type hides private fields; callers check the returned value.
  return (owner as Readonly<Record<string, unknown>>)[name];
}

/** Whether a value has fields to look at. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/** The HTTP/2 stream below a call. */
export function streamOf(call: object): CallStream | undefined {
  const stream = privateField(call, "stream");
  return isStream(stream) ? stream : undefined;
}

/** Replaces the decoder of a call that has read nothing yet. Only its use shows that this worked. */
export function tryReplaceDecoder(call: object, decoder: CallDecoder): void {
  const own = privateField(call, "decoder");
  if (isObject(own) && typeof own["write"] === "function") Reflect.set(call, "decoder", decoder);
}

/** A call's `grpc-encoding`, which is "identity" if it has named none. */
export function encodingOf(call: object): string {
  return String(privateField(call, "incomingEncoding"));
}

function isStream(value: unknown): value is CallStream {
  return (
    isObject(value) &&
    typeof value["writableLength"] === "number" &&
    typeof value["close"] === "function" &&
    typeof value["once"] === "function" &&
    isObject(value["session"])
  );
}
