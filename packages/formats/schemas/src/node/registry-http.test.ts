import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { MockRegistry } from "../testing/index.ts";
import { httpRegistry, registryUrlProblem } from "./registry-http.ts";

async function answerFrom(listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return await httpRegistry({ url })({ id: 7 });
}

it("asks only for schemas, below its address, with its credentials", async () => {
  await using mock = new MockRegistry();
  const url = await mock.listen();
  const registry = httpRegistry({ url: `${url}/base/`, credentials: "ann:secret" });
  for (const subject of ["..", "a/../../config", "", "a/b?c#d"])
    await registry({ subject, version: 2 });
  await httpRegistry({ url, credentials: "t0ken" })({ id: 7 });
  expect(mock.requests).toEqual([
    { path: "/base/subjects/a%2Fb%3Fc%23d/versions/2", authorization: "Basic YW5uOnNlY3JldA==" },
    { path: "/schemas/ids/7", authorization: "Bearer t0ken" },
  ]);
});

it("asks for a deleted version only by its number", async () => {
  await using mock = new MockRegistry();
  const registry = httpRegistry({ url: await mock.listen() });
  for (const version of [2, "latest"] as const)
    await registry({ subject: "money", version, includeDeleted: true });
  expect(mock.requests.map(({ path }) => path)).toEqual([
    "/subjects/money/versions/2?deleted=true",
    "/subjects/money/versions/latest",
  ]);
});

it.each<[string, RequestListener]>([
  ["fails with HTTP status 302", (_, answer) => answer.writeHead(302, { location: "/x" }).end()],
  ["refuses the credentials with HTTP status 401", (_, answer) => answer.writeHead(401).end()],
  ["schema 7 has more than 1048576 bytes", (_, answer) => answer.write(Buffer.alloc(2 ** 21))],
  ["does not answer (ECONNRESET)", ({ socket }) => socket.destroy()],
])("says: %s", async (problem, listener) => {
  expect(await answerFrom(listener)).toMatchObject({
    problem: expect.stringContaining(problem),
  });
});

it.each([
  [403, true],
  [500, true],
  [401, false],
  [503, false],
])("takes status %i for a failure of only one schema: %s", async (status, isUnknown) => {
  expect(await answerFrom((_, answer) => answer.writeHead(status).end())).toMatchObject({
    isUnknown,
  });
});

it.each<[string, RequestListener]>([
  ["status 503", (_, answer) => answer.writeHead(503).end()],
  ["a dropped connection", ({ socket }) => socket.destroy()],
])("asks again after %s", async (_what, fail) => {
  let count = 0;
  const answer = await answerFrom((request, response) =>
    count++ === 0 ? fail(request, response) : response.end("{}"),
  );
  expect(answer).toEqual({ body: Buffer.from("{}") });
});

it("takes one address without a secret", () => {
  const urls = ["https://r.example/a", "r:8081", "http://a:b@r.example", "http://a,http://b"];
  expect(urls.filter((url) => registryUrlProblem(url) === undefined)).toEqual([urls[0]]);
});
