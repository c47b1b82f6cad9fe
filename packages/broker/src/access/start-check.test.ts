import { OPEN_ACCESS } from "@stratalog/access";
import { emptyImage } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { StartCheck } from "./start-check.ts";

const FILE = { setting: "access.admin.file", name: "adm", verifiers: [], mode: "enforce" };
const EXPOSED = "listeners.client.advertised.host=log-1";
const SEEDS = "seeds=1@log-1:9093,2@log-2:9093,3@log-3:9093";

function tls(listener: string, ...more: readonly string[]): string[] {
  const settings = ["host=192.0.2.1", "tls.cert.file=c", "tls.key.file=k", ...more];
  return settings.map((setting) => `listeners.${listener}.${setting}`);
}

function checkOf(flags: readonly string[], file?: object): StartCheck {
  const config = loadBrokerConfig({ flags: ["node.id=1", "data.dir=/data", ...flags] });
  // An empty file stands for the public authorities.
  const files = { readTextFile: (path: string) => (path === "public" ? "" : "a private CA") };
  return new StartCheck(files, config, file);
}

function stored(access: object, { featureLevel = 11, registered = "own" } = {}) {
  const brokers = new Map([[1, { directoryId: registered }]]);
  const image = { ...emptyImage(), brokers, featureLevel, access: { ...OPEN_ACCESS, ...access } };
  return { identity: { brokerId: 1, directoryId: "own", clusterId: "c" }, featureLevel, image };
}

it.each([
  [[], []],
  [["client (192.0.2.1)"], tls("client")],
  [["client (log-1)"], [EXPOSED]],
  [["external (192.0.2.1)"], tls("external", "port=1")],
  [["kafka (192.0.2.1)"], tls("kafka", "port=1")],
  [["kafka.external (192.0.2.1)"], tls("kafka.external", "port=1")],
  [["http (192.0.2.1)"], tls("http")],
  [["http (log.example)"], ["console.url=https://log.example/"]],
  [[], ["console.url=http://[::1]:9644/"]],
  [["peer (log-1)"], ["listeners.peer.advertised.host=log-1"]],
  [[], tls("peer", "tls.ca.file=ca")],
  [[], tls("client", "tls.ca.file=ca", "tls.client.auth=required")],
  [["client (192.0.2.1)"], tls("client", "tls.ca.file=ca", "tls.client.auth=optional")],
  [["client (192.0.2.1)"], tls("client", "tls.ca.file=public", "tls.client.auth=required")],
  [[], [EXPOSED, "insecure=true"]],
])("finds the open listeners %j with %j", (names, flags) => {
  expect(checkOf(flags).openListeners).toEqual(names.map((name) => `listeners.${name}`));
});

it("refuses an exposed broker whose cluster is known to be open", () => {
  const remedy = /access\.admin\.file.*insecure: true/;
  expect(() => checkOf([EXPOSED]).checkStored(undefined)).toThrow(remedy);
  const check = checkOf([EXPOSED, SEEDS]);
  expect(() => check.checkStored(stored({}))).toThrow(remedy);
  expect(() => check.checkStored(stored({}, { featureLevel: 1, registered: "" }))).toThrow(remedy);
  expect(check.checkStored(stored({ mode: "report" }))).toBe(true);
  expect(checkOf([EXPOSED], FILE).checkStored(stored({}))).toBe(true);
});

it("leaves it to the cluster if the directory is new, or has only caught up in part", () => {
  const check = checkOf([EXPOSED, SEEDS]);
  expect(check.checkStored(undefined)).toBe(false);
  expect(check.checkStored(stored({}, { registered: "replaced" }))).toBe(false);
});

it("does not let an upgrade enforce an administrator's file that was ignored before", () => {
  const ignoring = stored({ revision: 1 }, { featureLevel: 10 });
  expect(() => checkOf([], FILE).checkStored(ignoring)).toThrow("earlier releases ignored");
  expect(checkOf([], { ...FILE, mode: "report" }).checkStored(ignoring)).toBe(true);
  expect(checkOf([], FILE).checkStored(stored({ revision: 1 }))).toBe(true);
});

it("refuses an administrator's file beside a peer port that clients can join", () => {
  const weak = tls("peer", "tls.ca.file=public");
  expect(() => checkOf(weak, FILE)).toThrow(/pose as a broker.*insecure: true/);
  checkOf([...weak, "listeners.peer.tls.broker.names=broker"], FILE);
  checkOf([...weak, "insecure=true"], FILE);
});
