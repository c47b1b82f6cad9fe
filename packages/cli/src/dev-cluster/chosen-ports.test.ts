import { expect, it } from "vitest";
import { chosenPorts } from "./chosen-ports.ts";

it("ignores spaces around a key, as the broker does", () => {
  const settings = [" listeners.client.port = 7001", "listeners.http.port=7002", "node.id=1"];
  expect(chosenPorts(settings)).toEqual({ clientPort: 7001, httpPort: 7002 });
});
