// The catalogue of errors is closed: what can reach a user is documented, has one gRPC status, is
// made somewhere and is produced by a test. Regenerate the page with
// `npx vitest run packages/client/src/error-codes.test.ts --update`.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { status as Status } from "@grpc/grpc-js";
import { CodedError, type ErrorCode } from "@stratalog/base";
import { ERROR_CODES } from "@stratalog/base/testing";
import { toCallStatus, toWireError, fromWireError } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";

// The catalogue's keys are its codes.
const CODES = Object.keys(ERROR_CODES) as readonly ErrorCode[];

const repositoryRoot = fileURLToPath(new URL("../../..", import.meta.url));

const HEAD = `# Error codes

When a call fails, the SDK throws a \`CodedError\`. Branch on its \`code\`, whose meaning never
changes. The \`message\` is written for people and says what to do. The \`details\` are for
programs, and \`cause\` holds the underlying error. If one code has several causes with different
fixes, \`details.subcode\` names the cause, such as \`untrusted-certificate\` or \`no-log-in\`.
[Handling errors](../../docs/guides/connecting.md#handling-errors) has an example, and
[Troubleshooting](../../docs/operations/troubleshooting.md) goes from symptoms to fixes.

If \`sendBatch\` or \`addBatch\` fails after some records were sent, it throws a
\`PartialBatchError\`. That error has the code of the first failure, and its \`outcomes\`
[say which records are stored](../../docs/guides/producing.md#when-a-send-fails).

The table has three columns besides the code and its meaning:

- **Retriable** is the error's \`retriable\` property: the same call may succeed later, or on
  another broker. The SDK retries by itself until its timeout, so an error that reaches you has
  usually been retried already.
- **Effect** is \`none\` if the call had no effect, and \`unknown\` if it may have taken effect
  despite the error. Trust the error's \`outcomeUnknown\` property over this column. It can be true
  for any code if a close, a signal or a proxy interrupted a request in flight.
- **gRPC status** is what plain gRPC tools and clients in other languages see. The code is sent
  along with it.

| Code | Retriable | Effect | gRPC status | Meaning |
| --- | --- | --- | --- | --- |
`;

function page(): string {
  const rows = CODES.map((code) => {
    const { retriable, outcome, meaning } = ERROR_CODES[code];
    const status = Status[toCallStatus(new CodedError(code, "")).code];
    return `| \`${code}\` | ${retriable ? "yes" : "no"} | ${outcome} | ${status} | ${meaning} |\n`;
  });
  return HEAD + rows.join("");
}

/** The files below a folder that a pattern matches, with what they say. */
function filesIn(folder: string, pattern: RegExp): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.name === "node_modules" || entry.name === "dist") return [];
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return filesIn(path, pattern);
    return pattern.test(path) ? [readFileSync(path, "utf8")] : [];
  });
}

const names = (text: string, code: string): boolean => text.includes(`"${code}"`);

describe("the catalogue of errors", () => {
  it("is the page that users read", async () => {
    await expect(page()).toMatchFileSnapshot("../ERRORS.md", "stale: run `npm run docs`");
  });

  it("has only codes that are made by the product and produced by a test", () => {
    const packages = join(repositoryRoot, "packages");
    const isOwn = /^(?!.*\.test\.ts$)(?!.*\/testing\/)(?!.*\/(?:error-codes|status)\.ts$).*\.ts$/;
    const product = filesIn(packages, isOwn);
    const tests = [
      ...filesIn(packages, /\.test\.ts$|-contract\.ts$/),
      ...filesIn(join(repositoryRoot, "test"), /\.test\.ts$/),
    ];
    expect(CODES.filter((code) => !product.some((text) => names(text, code)))).toEqual([]);
    expect(CODES.filter((code) => !tests.some((text) => names(text, code)))).toEqual([]);
  });

  it("goes over the wire and comes back the same", () => {
    for (const code of CODES) {
      const error = new CodedError(code, "what to do", { details: { topic: "orders", offset: 7 } });
      const back = fromWireError({ leader: null, ...toWireError(error) } as never);
      expect([back.code, back.retriable, back.outcomeUnknown, back.details]).toEqual([
        code,
        error.retriable,
        error.outcomeUnknown,
        error.details,
      ]);
    }
  });
});
