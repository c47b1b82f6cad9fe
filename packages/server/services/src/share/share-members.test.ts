import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { SHARE_SUBSCRIPTIONS_MAX, type ShareMember, ShareMembers } from "./share-members.ts";

function member(memberId: string, expiresMs: number, topicCount = 1): ShareMember {
  const topics = Array<string>(topicCount).fill("orders");
  const client = { clientId: "", clientAddress: "", rack: undefined };
  return { ...client, memberId, memberEpoch: 1, topics, assigned: [], expiresMs };
}

it("a silent member is not listed after its session, nor is its group", () => {
  const time = new ManualTime();
  const members = new ShareMembers(time);
  members.put("mail", member("ann", time.monotonicMs() + 1_000));
  time.advance(999);
  expect(members.groupIds()).toEqual(["mail"]);
  time.advance(1);
  expect([members.groupIds(), members.of("mail")]).toEqual([[], []]);
});

it("keeps SHARE_SUBSCRIPTIONS_MAX subscriptions, and has room again when members go", () => {
  const time = new ManualTime();
  const members = new ShareMembers(time);
  const expiresMs = time.monotonicMs() + 45_000;
  expect(members.put("mail", member("ann", expiresMs, SHARE_SUBSCRIPTIONS_MAX - 1))).toBe(true);
  expect(members.put("sms", member("bob", expiresMs))).toBe(true);
  expect(members.put("sms", member("bob", expiresMs))).toBe(true);
  expect(members.put("sms", member("cy", expiresMs, 0))).toBe(false);
  members.remove("sms", "bob");
  expect(members.put("sms", member("cy", expiresMs))).toBe(true);
  time.advance(45_000);
  expect(members.put("fax", member("di", expiresMs + 45_000, SHARE_SUBSCRIPTIONS_MAX))).toBe(true);
});
