import { CodedError } from "@stratalog/base";

/**
 * The bytes of a buffer or of a view of one, of any realm (jest and `vm` have their own), without a
 * copy; undefined for everything else. Throws SERDE_FAILED for a buffer that was transferred.
 */
export function bufferBytes(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) {
    return bytesAt(value.buffer, value.byteOffset, value.byteLength);
  }
  return isBuffer(value) ? bytesAt(value) : undefined;
}

/** `instanceof` knows the buffers of its own realm only. */
function isBuffer(value: unknown): value is ArrayBufferLike {
  if (typeof value !== "object" || value === null) return false;
  const name = Object.prototype.toString.call(value);
  return name === "[object ArrayBuffer]" || name === "[object SharedArrayBuffer]";
}

function bytesAt(buffer: ArrayBufferLike, start?: number, length?: number): Uint8Array {
  try {
    return new Uint8Array(buffer, start, length);
  } catch (error) {
    // A buffer that was transferred, for example to another thread, is empty here.
    throw new CodedError(
      "SERDE_FAILED",
      "the buffer is detached, because it was transferred to another thread",
      {
        cause: error,
      },
    );
  }
}
