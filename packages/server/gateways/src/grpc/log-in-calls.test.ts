import { DEADLINES } from "@stratalog/base/testing";
import { callUnary } from "@stratalog/protocol";
import { expect, it } from "vitest";
import { startPort } from "../testing/running-port.ts";

it("holds no large proofs while answers are delayed", async () => {
  await using port = await startPort();
  const client = port.client("AccessService");
  const limits = { deadlineMs: Date.now() + DEADLINES.testMs };
  const codeOfProof = async (clientFinal: string): Promise<unknown> => {
    const first = { mechanism: "SCRAM-SHA-256", clientFirst: "n,,n=billing,r=x" };
    const { exchangeId } = await callUnary(client.beginLogIn.bind(client), first, limits);
    const finishing = callUnary(
      client.finishLogIn.bind(client),
      { exchangeId, clientFinal },
      limits,
    );
    return await finishing.catch(({ code }) => code);
  };
  for (let count = 0; count < 10; count++) await codeOfProof("wrong");
  const large = "x".repeat(1024 * 1024);
  const codes = await Promise.all([large, large, large].map(codeOfProof));
  expect(new Set(codes)).toEqual(new Set(["INVALID_REQUEST"]));
});
