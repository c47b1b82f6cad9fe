import { isDeepStrictEqual } from "node:util";
import { CodedError } from "@stratalog/base";
import { decodeGrpcRequest, methodAt } from "@stratalog/protocol";
import { mutated, oneOf, spliced } from "../mutation.ts";
import { sampledMethods } from "../request-samples.ts";
import { type FuzzTarget, must } from "../target.ts";
import { protobufNoise } from "../wire-noise.ts";

/** Requests of clients, as the server's decoders see them. */
export function requestTarget(): FuzzTarget {
  const methods = sampledMethods();
  return {
    name: "requests",
    casesPerRound: 30_000,
    run(random) {
      const { samples, path } = oneOf(methods, random);
      const sample = oneOf(samples, random);
      const shape = random.below(3);
      const bytes =
        shape === 0
          ? protobufNoise(random)
          : shape === 1
            ? spliced(sample, protobufNoise(random), random)
            : mutated(sample, random);
      let request: unknown;
      try {
        ({ request } = decodeGrpcRequest(path, Buffer.from(bytes)));
      } catch (error) {
        if (!CodedError.is(error)) throw error;
        must(error.message.length < 1_000, "a refusal without an end");
        return;
      }
      // Methods refuse such a number. Rounded up to 2^64 it has no encoding.
      if (hasRoundedNumber(request)) return;
      // What was understood must mean the same when it is said again.
      const again = decodeGrpcRequest(path, methodAt(path).requestSerialize(request)).request;
      must(isDeepStrictEqual(normal(again), normal(request)), "a request changes");
    },
  };
}

function hasRoundedNumber(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return false;
  return Object.values(value).some(hasRoundedNumber);
}

/** NaN and negative zero are what they are; bytes compare by content. */
function normal(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_key, part: unknown) =>
      part instanceof Uint8Array ? Buffer.from(part).toString("hex") : part,
    ),
  );
}
