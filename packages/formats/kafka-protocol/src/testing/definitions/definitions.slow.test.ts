// Holds every table against Kafka's own definitions of the messages, which are no part of this
// repository.
import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { canRun, outsideFolder } from "../../../../../../test/kit/skips.ts";
import type { Api } from "../../api.ts";
import { metadataApi } from "../../apis/metadata.ts";
import { writeRequestHeader } from "../../headers.ts";
import { MessageReader } from "../../schema/message-reader.ts";
import { MessageWriter } from "../../schema/message-writer.ts";
import { allApis } from "../all-apis.ts";
import { encodeDefined, type Struct } from "./defined-encoder.ts";
import { completedMessage, drawnMessage } from "./drawn-message.ts";
import { isWithin, readDefinition } from "./message-definition.ts";

const folder = outsideFolder("TEST_KAFKA_MESSAGES");
const isRunnable = canRun({
  need: "kafka-messages",
  isMet: folder !== undefined,
  name: "Kafka's definitions of its messages",
  reason: "TEST_KAFKA_MESSAGES names no folder",
});

interface Message {
  readonly name: string;
  readonly api: Api;
  readonly direction: "Request" | "Response";
}

const root = folder ?? "";
const messages = allApis.flatMap((api): readonly Message[] => [
  { name: `${api.name}Request`, api, direction: "Request" },
  { name: `${api.name}Response`, api, direction: "Response" },
]);

describe.skipIf(!isRunnable)("against Kafka's definitions", () => {
  describe.each(messages.map((message) => [message.name, message] as const))(
    "%s",
    (name, message) => {
      const { api } = message;

      it("has the defined number and versions", () => {
        const { apiKey, valid, flexible } = readDefinition(root, name);
        expect(api.key).toBe(apiKey);
        for (const version of versionsOf(api)) {
          expect(isWithin(valid, version)).toBe(true);
          expect(api.isFlexible(version)).toBe(isWithin(flexible, version));
        }
      });

      it("has the defined fields and bytes", async () => {
        for (const version of versionsOf(api)) await checkDrawn(message, version);
      });

      it("has the defined defaults", () => {
        for (const version of versionsOf(api)) checkDefaults(message, version);
      });
    },
  );

  it("a request's header is the defined one", () => {
    const definition = readDefinition(root, "RequestHeader");
    for (const apiVersion of versionsOf(metadataApi)) {
      const header = { apiKey: 3, apiVersion, correlationId: 7, clientId: "billing" };
      const defined = { ...header, requestApiKey: 3, requestApiVersion: apiVersion };
      const version = apiVersion < 9 ? 1 : 2;
      const writer = new MessageWriter();
      writeRequestHeader(writer, metadataApi, header);
      expect(hex(writer)).toBe(
        encodeDefined(definition, { version, hasStrangers: false }, defined).toString("hex"),
      );
    }
  });
});

function versionsOf({ versions: [first, last] }: Api): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

/** Any message: our reader understands the defined bytes, our writer makes the same. */
async function checkDrawn({ name, api, direction }: Message, version: number): Promise<void> {
  const definition = readDefinition(root, name);
  const { fields } = definition;
  const [first, last] = api.versions;
  const check = (message: Struct, hasStrangers: boolean): void => {
    const bytes = encodeDefined(definition, { version, hasStrangers }, message);
    const reader = new MessageReader(bytes);
    const read = api[`read${direction}`](reader, version);
    const expected = completedMessage(fields, { version, served: { first, last } }, message);
    // Many times faster than `expect`, which explains the difference.
    if (!isDeepStrictEqual(read, expected)) expect(read).toStrictEqual(expected);
    expect(reader.remaining).toBe(0);
    if (hasStrangers) return;
    expect(writtenHex({ api, direction }, version, message)).toBe(bytes.toString("hex"));
  };
  await fc.assert(fc.property(drawnMessage(fields, version), fc.boolean(), check), {
    numRuns: 30,
    // Bounds the search for a smaller message that fails.
    plugins: [fc.interruptAfterTimeLimit(10_000)],
  });
}

/** Our writer puts the defined default where no value is given, whatever the table's types ask for. */
function checkDefaults({ name, api, direction }: Message, version: number): void {
  const definition = readDefinition(root, name);
  const row = definition.fields.filter(({ tagged }) => !isWithin(tagged, version));
  const context = { version, served: { first: version, last: version } };
  const defaults = completedMessage(row, context, {});
  const bytes = encodeDefined(definition, { version, hasStrangers: false }, defaults);
  expect(writtenHex({ api, direction }, version, {})).toBe(bytes.toString("hex"));
}

function writtenHex(
  { api, direction }: Pick<Message, "api" | "direction">,
  version: number,
  message: Struct,
): string {
  const writer = new MessageWriter();
  // The definition decides here what a message is, not the table's type.
  api[`write${direction}`](writer, version, message as never);
  return hex(writer);
}

function hex(writer: MessageWriter): string {
  return Buffer.concat(writer.finish()).toString("hex");
}
