// Messages of flexible versions, written down by hand.
import { expect, it } from "vitest";
import type { ResponseTo } from "../api.ts";
import { MessageReader } from "../schema/message-reader.ts";
import { MessageWriter } from "../schema/message-writer.ts";
import { consumerGroupHeartbeatApi } from "./consumer-group-heartbeat.ts";
import { offsetFetchApi } from "./offset-fetch.ts";

type Answer = Required<ResponseTo<typeof consumerGroupHeartbeatApi>>;

const NO_TAGS = "00";

it("reads compact lengths, and tagged fields at the end of each struct", () => {
  const topic = ["07", "6f7264657273", "02", "00000002", NO_TAGS];
  const group = ["08", "62696c6c696e67", "02", ...topic, NO_TAGS];
  // Tag 9 with two bytes is of a later version.
  const request = ["02", ...group, "01", "01", "09", "02", "abcd"];
  const reader = new MessageReader(Buffer.from(request.join(""), "hex"));
  expect(offsetFetchApi.readRequest(reader, 8)).toEqual({
    groupId: "",
    topics: [],
    groups: [
      {
        groupId: "billing",
        memberId: null,
        memberEpoch: -1,
        topics: [{ name: "orders", partitionIndexes: [2] }],
      },
    ],
    requireStable: true,
  });
  expect(reader.remaining).toBe(0);
});

it("writes a struct that may be null", () => {
  const topicId = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0001";
  const answer = { errorCode: 0, memberId: "m-1", memberEpoch: 3, heartbeatIntervalMs: 5_000 };
  const written = (assignment: Answer["assignment"]): string => {
    const writer = new MessageWriter();
    consumerGroupHeartbeatApi.writeResponse(writer, 0, { ...answer, assignment });
    return Buffer.concat(writer.finish()).toString("hex");
  };
  const head = ["00000000", "0000", "00", "04", "6d2d31", "00000003", "00001388"].join("");
  const partitions = ["03", "00000000", "00000002"];
  const topic = ["0c1f5f0c53f04b598d6b7b0f3a9e0001", ...partitions, NO_TAGS];
  expect(written(null)).toBe(`${head}ff${NO_TAGS}`);
  expect(written({ topicPartitions: [{ topicId, partitions: [0, 2] }] })).toBe(
    [head, "01", "02", ...topic, NO_TAGS, NO_TAGS].join(""),
  );
});
