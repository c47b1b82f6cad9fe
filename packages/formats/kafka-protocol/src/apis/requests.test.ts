import { SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { MalformedMessage, MessageReader } from "../schema/message-reader.ts";
import { allApis } from "../testing/all-apis.ts";
import { drawnRequest } from "../testing/drawn-request.ts";

const SEED = testSeed();

describe(`any request (seed ${SEED})`, () => {
  it.each(allApis.map((api) => [api.name, api] as const))(
    "%s is refused when it is cut",
    (name, api) => {
      const random = new SeededRandom(SEED).fork(name);
      for (let version = api.versions[0]; api.serves(version); version++) {
        const message = drawnRequest(api, version, random);
        const reader = new MessageReader(message);
        api.readRequest(reader, version);
        expect(reader.remaining).toBe(0);
        for (let size = 0; size < message.length; size++) {
          const cut = new MessageReader(message.subarray(0, size));
          expect(() => api.readRequest(cut, version)).toThrow(MalformedMessage);
        }
      }
    },
  );
});
