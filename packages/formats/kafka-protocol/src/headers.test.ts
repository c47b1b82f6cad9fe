import { expect, it } from "vitest";
import { apiVersionsApi } from "./apis/api-versions.ts";
import { metadataApi } from "./apis/metadata.ts";
import { encodeResponse, readRequestHeader, writeRequestHeader } from "./headers.ts";
import { MessageReader } from "./schema/message-reader.ts";
import { MessageWriter } from "./schema/message-writer.ts";

const join = (pieces: readonly Uint8Array[]): Buffer => Buffer.concat(pieces);

it.each([0, 9])("a request's header of version %i is read up to the body", (apiVersion) => {
  const header = { apiKey: metadataApi.key, apiVersion, correlationId: 7, clientId: "billing" };
  const writer = new MessageWriter();
  writeRequestHeader(writer, metadataApi, header);
  writer.int8(42);
  const reader = new MessageReader(join(writer.finish()));
  expect(readRequestHeader(reader, () => metadataApi)).toEqual(header);
  expect(reader.int8()).toBe(42);
});

it("the answer to ApiVersions has the short header in every version", () => {
  const body = { errorCode: 0, apiKeys: [] };
  const answer = (apiVersion: number): string => {
    const pieces = encodeResponse(apiVersionsApi, { apiVersion, correlationId: 1 }, (writer) =>
      apiVersionsApi.writeResponse(writer, apiVersion, body),
    );
    return join(pieces).toString("hex");
  };
  expect(answer(0)).toBe("0000000a" + "00000001" + "0000" + "00000000");
  expect(answer(3)).toBe("0000000c" + "00000001" + "0000" + "01" + "00000000" + "00");
});
