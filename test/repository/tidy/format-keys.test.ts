import { expect, it } from "vitest";
import { formatKeys } from "../../../scripts/docs/format-keys.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const ADVICE = `The names in a stored or sent format differ from test/repository/tidy/format-keys.txt.
A changed or removed name breaks released brokers, clients or their data: restore it.
A new form that brokers store or send to each other needs a feature level.
If the difference is intended, run \`npm run unit -- test/repository/tidy/format-keys.test.ts --update\`.
`;

// `npm run docs` does not rewrite this list, because it would accept a renamed key unnoticed.
it("stored and sent formats keep their keys, tags and methods", async () => {
  await expect(formatKeys(repositoryRoot), ADVICE).toMatchFileSnapshot("format-keys.txt");
});
