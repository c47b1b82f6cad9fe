import { numberFrom } from "../core/options/option-kind.ts";

const MIB = 1024 * 1024;

/** Default of `bufferBytes`. */
export const BUFFER_BYTES_DEFAULT = 8 * MIB;

/**
 * Range of `bufferBytes`. A broker caps a stream's credit (the bytes that it may send ahead) at 64
 * MiB; a larger buffer would make broker and client wait for each other.
 */
export const BUFFER_BYTES = numberFrom(1_024, 64 * MIB);
