import { Socket } from "node:net";

/** Provides the memory that a socket is read into. */
export interface SocketReading {
  /** Where the next bytes go; never empty. */
  target(): Uint8Array;
  /** `count` bytes were written to the start of the target. */
  filled(count: number): void;
}

/** The part of Node's connection handle that is used here. */
interface Handle {
  useUserBuffer(memory: Uint8Array): void;
}

/**
 * Reads an accepted connection into the reader's memory. Returns the socket to use from here on.
 *
 * Node does this for sockets that dial (`onread`), but not for those that a server accepts: these
 * get new memory for each 64 KiB, which must be joined afterwards. So this function moves the
 * connection's handle, a private field, into a new socket. When the field is missing, and with TLS,
 * the bytes are copied as they arrive.
 */
export function readSocket(accepted: Socket, reading: SocketReading): Socket {
  const handle = handleOf(accepted);
  if (handle === undefined) {
    accepted.on("data", (chunk: Uint8Array) => copyInto(reading, chunk));
    return accepted;
  }
  // Node's types lack this option; Node's own cluster module uses it the same way.
  const options = {
    handle,
    onread: {
      buffer: (): Uint8Array => reading.target(),
      callback: (count: number): boolean => {
        reading.filled(count);
        return true;
      },
    },
  } as unknown as ConstructorParameters<typeof Socket>[0];
  Object.assign(accepted, { _handle: null });
  // Without its handle this closes no connection; the server counts the socket as gone.
  accepted.destroy();
  return new Socket(options);
}

function copyInto(reading: SocketReading, chunk: Uint8Array): void {
  let position = 0;
  while (position < chunk.length) {
    const target = reading.target();
    const part = chunk.subarray(position, position + target.length);
    target.set(part);
    reading.filled(part.length);
    position += part.length;
  }
}

/** The handle of a plain TCP connection that was not read yet. */
function handleOf(socket: Socket): Handle | undefined {
  if (socket.constructor !== Socket || socket.bytesRead > 0) return undefined;
  // The type does not have the private field: the value is checked as unknown.
  const handle = (socket as unknown as { readonly _handle?: unknown })._handle;
  return isHandle(handle) ? handle : undefined;
}

function isHandle(value: unknown): value is Handle {
  return (
    typeof value === "object" &&
    value !== null &&
    "useUserBuffer" in value &&
    typeof value.useUserBuffer === "function"
  );
}
