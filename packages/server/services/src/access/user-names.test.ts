// Names that an issuer or an authority has chosen.
import { beginScram, verifiersOf } from "@stratalog/access/scram-client";
import { type LogFields, present, silentLogger } from "@stratalog/base";
import { expect, it } from "vitest";
import { fakeAccessControl } from "../testing/fake-access.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";

const password = "correct horse";
const verifiers = await verifiersOf(password);
const origin = { peer: "127.0.0.7", listener: "client" };

/** A cluster whose issuer takes each token for the name of its user. */
async function setUp() {
  const cluster = FakeCluster.formed();
  const secured = await SecuredCluster.of(cluster);
  const lines: LogFields[] = [];
  const control = fakeAccessControl(cluster, {
    logger: { ...silentLogger, info: (fields) => void lines.push(fields) },
    issuer: { verify: async (user) => ({ user, expiresMs: Number.MAX_SAFE_INTEGER }) },
  });
  return { ...control, secured, lines };
}

it.each([
  "system:serviceaccount:shop:billing",
  "auth0|5f7c8ec7",
  "-Xy_base64url",
  "Zoë Müller 2",
  "uid=a,ou=2C=2C",
  "=,".repeat(127),
])("%s logs in in every way", async (name) => {
  const { secured, logIns, sessions, users } = await setUp();
  await secured.user(name, { verifiers });
  const asAdmin = { principal: await secured.user("admin"), timeoutMs: 1_000 };
  const attempt = beginScram("SCRAM-SHA-256", { user: name, password });
  const { exchangeId, serverFirst } = sessions.begin("SCRAM-SHA-256", attempt.clientFirst, origin);
  const { clientFinal } = present(await attempt.prove(serverFirst), "a proof");
  const session = await sessions.finish(exchangeId, clientFinal);
  const stored = await users.createToken({ name, label: "", lifetimeMs: undefined }, asAdmin);
  const principals = [
    logIns.byCertificate([name], origin),
    await logIns.byPassword(name, password, origin),
    await logIns.byToken(name, origin),
    await logIns.byToken(session.token, origin),
    await logIns.byToken(stored.token, origin),
  ];
  expect(principals.map(({ user }) => user)).toEqual(principals.map(() => name));
});

it("rights for a certificate's whole subject are refused, unless a user was made for it", async () => {
  const { secured } = await setUp();
  const [name, granted] = ["O=Shop,CN=billing\\, EU,C=DE", grantsOf("read topic pay*")];
  await expect(secured.user(name, { granted })).rejects.toThrow(/its CN alone: billing, EU$/);
  await secured.user(name, { expected: "new" });
  await secured.user(name, { granted });
});

it.each(["shop:billing", "anonymous", "default"])(
  "a genuine token of %s, who is no user, is told so, and the log has its subject",
  async (name) => {
    const { logIns, lines, secured } = await setUp();
    await secured.user("anonymous", { granted: grantsOf("read topic pay*") });
    await expect(logIns.byToken(name, origin)).rejects.toThrow("the token names no enabled user");
    expect(lines).toMatchObject([{ needs: `an enabled user "${name}"` }]);
  },
);
