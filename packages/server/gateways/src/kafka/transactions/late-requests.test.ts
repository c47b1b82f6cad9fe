import { describe, expect, it } from "vitest";
import { type AgedConnection, LateRequests } from "./late-requests.ts";

/** One coordinator that leads since time 10. */
function coordinator(producersMax = 100) {
  const late = new LateRequests(producersMax);
  const state = { leadingSinceMs: 10 };
  return {
    state,
    begin: (producer = "p") => late.begin({ producer, ...state }),
    admits: (connection: AgedConnection, { producer = "p", wouldRepeat = true } = {}) =>
      late.admits({ producer, connection, ...state }, { wouldRepeat }),
  };
}

const [ancient, old, middle, young] = [1, 11, 12, 13].map((openedAtMs) => ({ openedAtMs })) as [
  AgedConnection,
  AgedConnection,
  AgedConnection,
  AgedConnection,
];

describe.each([true, false])("where the client would repeat a request: %s", (wouldRepeat) => {
  it("each newer connection takes over at once", () => {
    const { admits } = coordinator();
    const connections = [old, old, middle, young, young];
    expect(connections.filter((one) => !admits(one, { wouldRepeat }))).toEqual([]);
  });

  it("an older connection is turned away once", () => {
    const { admits } = coordinator();
    const verdicts = [young, old, old, old].map((one) => admits(one, { wouldRepeat }));
    expect(verdicts).toEqual([true, false, true, true]);
  });
});

it("late requests on several connections do not vouch for each other", () => {
  const { admits } = coordinator();
  expect([young, old, middle].map((one) => admits(one))).toEqual([true, false, false]);
});

it("a repeat is in doubt again when the producer was heard elsewhere in between", () => {
  const { admits } = coordinator();
  expect([young, old, young, old].map((one) => admits(one))).toEqual([true, false, true, false]);
});

it("an older connection that has taken over does not revive the abandoned ones", () => {
  const { admits } = coordinator();
  expect([young, old, old, middle].map((one) => admits(one))).toEqual([true, false, true, false]);
});

it("one producer's connections say nothing about another's", () => {
  const { admits } = coordinator();
  expect([admits(young), admits(old, { producer: "q" })]).toEqual([true, true]);
});

it("a coordinator that has come back doubts even the connection that it knew", () => {
  const { admits, state } = coordinator();
  admits(old);
  state.leadingSinceMs = 20;
  expect([old, middle, middle].map((one) => admits(one))).toEqual([false, false, true]);
});

it("a new coordinator believes a client that would not repeat its request", () => {
  expect(coordinator().admits(ancient, { wouldRepeat: false })).toBe(true);
});

it("an epoch that this leadership has made may begin on any connection", () => {
  const { admits, begin } = coordinator();
  begin();
  expect([admits(ancient), admits(ancient, { producer: "q" })]).toEqual([true, false]);
});

it("forgets the quietest producers, and still turns their late requests away", () => {
  const { admits } = coordinator(4);
  const busy = { producer: "busy" };
  admits(old, busy);
  admits(young);
  for (let other = 0; other < 20; other++) {
    admits(young, { producer: `${other}` });
    expect(admits(old, busy)).toBe(true);
  }
  expect(admits(old)).toBe(false);
  // Only a producer that is forgotten is believed on its old connection.
  expect(admits(old, { producer: "0", wouldRepeat: false })).toBe(true);
});
