import { CodedError } from "@stratalog/base";
import { expect, it } from "vitest";
import { AddressOrder, doubtAfter, mayBlameBroker } from "./address-order.ts";

it.each([
  ["change", "REQUEST_TIMED_OUT", 1],
  ["read", "REQUEST_TIMED_OUT", 2],
  ["read", "CONTROLLER_NOT_AVAILABLE", 5],
])("dials again when a %s has failed with %s %i times, once a second", (effect, code, count) => {
  const order = new AddressOrder(["entry"]);
  const doubt = doubtAfter(new CodedError(code, "failed"), effect);
  const answers = Array.from({ length: 12 }, () => order.noteDoubt("entry", doubt, 0));
  expect(answers).toEqual(answers.map((_, at) => at === count - 1));
  expect(order.noteDoubt("entry", doubt, 1_000)).toBe(true);
});

it("blames no broker for an unfinished restore", () => {
  const blames = (details) =>
    mayBlameBroker(new CodedError("OFFSET_NOT_AVAILABLE", "not yet", { details }));
  expect([blames({}), blames({ subcode: "restore-unfinished" })]).toEqual([true, false]);
});

it("tries an address that held a call up last, until it answers a call that rotates", () => {
  const order = new AddressOrder([]);
  // The second address refused connections during an earlier outage.
  const standingOf = (address) => (address === "a" ? "good" : "failed");
  const ordered = (rotates, nowMs) =>
    order.candidates(["a", "b"], { first: undefined, rotates, standingOf }, nowMs).ordered;
  order.noteHoldUp("a", 0);
  expect(ordered(true, 1_000)).toEqual(["b", "a"]);
  expect(ordered(false, 60_000)).toEqual(["b", "a"]);
  expect(ordered(true, 60_000)).toEqual(["a", "b"]);
  order.noteAnswer("a");
  expect(ordered(false, 60_000)).toEqual(["a", "b"]);
});
