import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { present } from "@stratalog/base";
import { expect, it } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { peerPortWeakness } from "./peer-port-weakness.ts";

/** A certificate that is in no public list: a root of Node's with another signature. */
function privateAuthority(root: number, edition: number): string {
  const bytes = Buffer.from(new X509Certificate(rootCertificates[root]!).raw);
  return new X509Certificate(bytes.fill(edition, bytes.length - 8)).toString();
}

const FILES: Readonly<Record<string, string>> = {
  ours: privateAuthority(0, 1),
  theirs: privateAuthority(1, 1),
  both: (privateAuthority(1, 1) + privateAuthority(0, 2)).replaceAll("\n", "\r\n"),
  public: rootCertificates[2]!,
  empty: "",
};
const EXPOSED = "peer.host=192.0.2.7";

function tls(listener: string, authorities: string, auth = "required"): string[] {
  return ["cert.file=c", "key.file=k", `ca.file=${authorities}`, `client.auth=${auth}`].map(
    (setting) => `${listener}.tls.${setting}`,
  );
}

function weaknessOf(settings: readonly string[]): string {
  const flags = [
    "node.id=1",
    "data.dir=d",
    "insecure=true",
    ...settings.map((each) => `listeners.${each}`),
  ];
  const readTextFile = (path: string): string => present(FILES[path], path);
  return peerPortWeakness({ readTextFile }, loadBrokerConfig({ flags })) ?? "sound";
}

const MUTUAL = [EXPOSED, ...tls("peer", "ours")];

it.each([
  ["on loopback", "sound", []],
  ["behind a forwarder", "not require a certificate", ["peer.advertised.host=192.0.2.7"]],
  ["without TLS", "not require a certificate", [EXPOSED]],
  ["that only encrypts", "not require a certificate", [EXPOSED, ...tls("peer", "ours", "none")]],
  ["with its own authority", "sound", [...MUTUAL, ...tls("client", "theirs")]],
  ["beside clients without certificates", "sound", [...MUTUAL, ...tls("client", "ours", "none")]],
  ["with a shared authority", "of listeners.http", [...MUTUAL, ...tls("http", "both", "optional")]],
  ["with names", "sound", [...MUTUAL, ...tls("client", "ours"), "peer.tls.broker.names=a, b"]],
  ["with a public authority", "public", [EXPOSED, ...tls("peer", "public")]],
  ["with an empty file", "public", [EXPOSED, ...tls("peer", "empty")]],
  ["with a missing file", "cannot be checked", [EXPOSED, ...tls("peer", "gone")]],
])("a peer port %s: %s", (_name, expected, settings) => {
  expect(weaknessOf(settings)).toContain(expected);
});

it("settings that would only seem to check certificates are refused", () => {
  expect(() => weaknessOf(["peer.tls.broker.names=a"])).toThrow("needs TLS");
  expect(() => weaknessOf(tls("peer", "ours", "optional"))).toThrow("one of none, required");
  expect(() => weaknessOf(tls("client", "ours", "optional").toSpliced(2, 1))).toThrow(
    "ca.file is missing",
  );
});
