import { expect, it } from "vitest";
import { failureDetails, failureText } from "./failure-text.ts";

it.each([
  ["Failed to connect", "it hangs up: no port for clients, or one with TLS"],
  ["Error: 80BC:error:0A00010B:SSL:wrong version number:\n", "it does not speak TLS"],
  ["Error: self-signed certificate", "its certificate is not trusted, because its CA is unknown"],
  ["Error: unsupported certificate purpose", "its certificate is not trusted"],
  ["error:0A000418:SSL routines:tlsv1 alert unknown ca:", "it refuses this client's certificate"],
  ["SSL routines:ssl/tls alert bad certificate:", "it refuses this client's certificate"],
  ["sslv3 alert certificate expired:", "it refuses this client's certificate, which has expired"],
  ["Error: connect EHOSTUNREACH 10.0.0.1:1", "EHOSTUNREACH"],
  ["undefined", "no connection yet"],
  ["no route", "no route"],
])("says why there is no connection: %s", (reason, expected) => {
  const text = `No connection established. Last error: ${reason}`;
  expect(failureText(text)).toBe(expected);
  expect(failureText(`${text} (2026-11-20T20:02:06.989Z). Resolution note: `)).toBe(expected);
});

it("says that a deadline passed, without the steps of the call", () => {
  const steps = "Deadline exceeded after 0.601s,LB pick: 0.001s,remote_addr=127.0.0.1:9105";
  expect(failureText(steps)).toBe("no answer in time");
  expect(failureText("Connection dropped")).toBe("Connection dropped");
});

it("has a subcode for the failures that a client's options can fix", () => {
  const subcodes = ["self-signed certificate", "Failed to connect", "no route"].map(
    (said) => failureDetails(`No connection established. Last error: ${said}`).subcode,
  );
  expect(subcodes).toEqual(["untrusted-certificate", "hung-up", undefined]);
});
