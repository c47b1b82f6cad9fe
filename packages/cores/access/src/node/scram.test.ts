import { pbkdf2Sync } from "node:crypto";
import { present } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type AccessState, OPEN_ACCESS } from "../core/access-state.ts";
import { newUser } from "../core/user.ts";
import { SCRAM_MECHANISMS, type Verifier } from "../core/verifier.ts";
import { beginScram, verifiersOf } from "../web/scram-client.ts";
import { digest, hmac } from "./digests.ts";
import { PlainPasswords } from "./plain-passwords.ts";
import { challengeScram } from "./scram-server.ts";
import { verifierOfSalted } from "./stored-password.ts";

/** The example of RFC 7677, section 3. */
const RFC = {
  login: { user: "user", password: "pencil" },
  clientNonce: "rOprNGfwEbeRWgbNEkqO",
  serverNonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0",
  salt: "W22ZaJ0SNY7soEsUEjb6gQ==",
  proof: "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
  serverFinal: "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
};
const mechanism = "SCRAM-SHA-256";
const nonces = RFC.clientNonce + RFC.serverNonce;
const clientFirst = `n,,n=user,r=${RFC.clientNonce}`;
const serverFirst = `r=${nonces},s=${RFC.salt},i=4096`;
const clientFinal = `c=biws,r=${nonces},p=${RFC.proof}`;
const salted = pbkdf2Sync("pencil", Buffer.from(RFC.salt, "base64"), 4096, 32, "sha256");
const verifier = verifierOfSalted({ mechanism, salt: RFC.salt, iterations: 4096 }, salted);

function stateWith(verifiers: readonly Verifier[], secret = "secret"): AccessState {
  const users = OPEN_ACCESS.users.with("user", { ...newUser("user", 1), verifiers });
  return { ...OPEN_ACCESS, secret, users };
}

function challenge(first = clientFirst, serverNonce = RFC.serverNonce) {
  return challengeScram(stateWith([verifier]), mechanism, first, serverNonce);
}

/** A last message with the right proof for whatever it says. */
function signed(unsigned: string): string {
  const key = hmac("SHA-256", salted, "Client Key");
  const signature = hmac(
    "SHA-256",
    digest("SHA-256", key),
    `${clientFirst.slice(3)},${serverFirst},${unsigned}`,
  );
  return `${unsigned},p=${Buffer.from(key.map((byte, at) => byte ^ signature[at]!)).toString("base64")}`;
}

describe("the server of SCRAM", () => {
  it("answers as in RFC 7677", () => {
    expect(challenge()?.serverFirst).toBe(serverFirst);
    expect(challenge()?.finish(clientFinal)).toBe(RFC.serverFinal);
  });

  it("refuses a proof that is replayed, in its own exchange or in another", () => {
    const exchange = present(challenge(), "a challenge");
    expect([exchange.finish(clientFinal), exchange.finish(clientFinal)]).toEqual([
      RFC.serverFinal,
      undefined,
    ]);
    expect(challenge(clientFirst, "another")?.finish(clientFinal)).toBeUndefined();
  });

  it("refuses every shortened message", () => {
    for (let length = 0; length < clientFinal.length; length++) {
      expect(challenge()?.finish(clientFinal.slice(0, length))).toBeUndefined();
    }
    for (let length = 0; length < clientFirst.length; length++) {
      expect(challenge(clientFirst.slice(0, length))?.finish(clientFinal)).toBeUndefined();
    }
  });

  it("refuses messages and attributes in the wrong order", () => {
    expect(challenge(clientFinal)).toBeUndefined();
    expect(challenge()?.finish(clientFirst)).toBeUndefined();
    expect(challenge(`n,,r=${RFC.clientNonce},n=user`)).toBeUndefined();
    expect(challenge()?.finish(signed(`r=${nonces},c=biws`))).toBeUndefined();
  });

  it("checks nonce and binding, though the proof is right", () => {
    expect(signed(`c=biws,r=${nonces}`)).toBe(clientFinal);
    expect(challenge()?.finish(signed(`c=biws,r=${nonces}x`))).toBeUndefined();
    expect(challenge()?.finish(signed(`c=eSws,r=${nonces}`))).toBeUndefined();
  });

  it("takes the doubled nonce of older librdkafka", () => {
    expect(challenge()?.finish(signed(`c=biws,r=${RFC.clientNonce}${nonces}`))).toMatch(/^v=/);
  });

  it.each(["n,a=admin,n=user,r=x", "p=tls-unique,,n=user,r=x", "n,,m=x,n=user,r=x"])(
    "refuses %s",
    (first) => {
      expect(challenge(first)).toBeUndefined();
    },
  );

  it("challenges a name without a user alike, with a salt that stays", async () => {
    const verifiers = await verifiersOf("pencil");
    const firstFor = (name: string, secret?: string): string =>
      challengeScram(stateWith(verifiers, secret), mechanism, `n,,n=${name},r=a`, "b")
        ?.serverFirst ?? "";
    for (const name of ["user", "ghost"])
      expect(firstFor(name)).toMatch(/^r=ab,s=[^,=]{32},i=16384$/);
    expect(firstFor("ghost")).toBe(firstFor("ghost"));
    expect(firstFor("ghost")).not.toBe(firstFor("phantom"));
    expect(firstFor("ghost")).not.toBe(firstFor("ghost", "of another cluster"));
  });
});

describe("the client of SCRAM", () => {
  const attempt = beginScram(mechanism, RFC.login, RFC.clientNonce);

  it("speaks as in RFC 7677", async () => {
    expect(attempt.clientFirst).toBe(clientFirst);
    expect(await attempt.prove(serverFirst)).toEqual({ clientFinal, serverFinal: RFC.serverFinal });
  });

  it.each([
    serverFirst.replace("4096", "4095"),
    serverFirst.replace("4096", "16385"),
    serverFirst.replace(RFC.clientNonce, "other"),
    serverFirst.replace(RFC.serverNonce, ""),
    serverFirst.replace("==", "="),
  ])("gives no proof for %s", async (wrong) => {
    expect(await attempt.prove(wrong)).toBeUndefined();
  });

  it.each(SCRAM_MECHANISMS)("logs in by %s with the right password alone", async (each) => {
    const state = stateWith(await verifiersOf("pässword"));
    const logsIn = async (password: string): Promise<boolean> => {
      const client = beginScram(each, { user: "user", password });
      const server = present(challengeScram(state, each, client.clientFirst, "x"), "a challenge");
      const proof = present(await client.prove(server.serverFirst), "a proof");
      return server.finish(proof.clientFinal) === proof.serverFinal;
    };
    expect([await logsIn("pässword"), await logsIn("password")]).toEqual([true, false]);
  });
});

describe("plain passwords", () => {
  it("match only when right, also after a right one", async () => {
    const plain = new PlainPasswords();
    const tries = ["", "pencil", "pen", "pencil", ""].map((each) =>
      plain.matches(verifier, each, "127.0.0.1"),
    );
    expect(await Promise.all(tries)).toEqual([false, true, false, true, false]);
  });

  it("wait in a bounded queue, which one address cannot fill", async () => {
    const plain = new PlainPasswords();
    await plain.matches(verifier, "pencil", "127.0.0.1");
    const cheap = { ...verifier, iterations: 1 };
    const flood = Promise.allSettled(
      Array.from({ length: 300 }, () => plain.matches(cheap, "x", "127.0.0.1")),
    );
    expect(await plain.matches(verifier, "pencil", "127.0.0.1")).toBe(true);
    expect(await plain.matches({ ...verifier }, "pencil", "127.0.0.2")).toBe(true);
    expect((await flood).at(-1)).toMatchObject({ reason: { code: "THROTTLED" } });
  });
});
