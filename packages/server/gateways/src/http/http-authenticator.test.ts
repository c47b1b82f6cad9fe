import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { grantsOf, SecuredCluster } from "@stratalog/services/testing";
import { expect, it } from "vitest";
import { fakeServices } from "../testing/running-port.ts";
import { HttpAuthenticator } from "./http-authenticator.ts";

it("a page that is asked for before the services exist gets their rights and quotas", async () => {
  const authenticator = new HttpAuthenticator();
  const scrape = () => authenticator.demand(new IncomingMessage(new Socket()), "describeCluster");
  const early = scrape();
  const { services, cluster } = await fakeServices();
  const secured = await SecuredCluster.of(cluster);
  authenticator.open(services);
  await expect(early).rejects.toMatchObject({ code: "AUTHENTICATION_FAILED" });
  const anonymous = await secured.user("anonymous", {
    granted: grantsOf("describe cluster"),
    quota: { requests: 1 },
  });
  await scrape();
  services.quotas.charge(anonymous, "requests", 1_000);
  await expect(scrape()).rejects.toMatchObject({ code: "THROTTLED" });
});

it("a page learns which topics its reader may describe", async () => {
  const authenticator = new HttpAuthenticator();
  const { services, cluster } = await fakeServices();
  const secured = await SecuredCluster.of(cluster);
  authenticator.open(services);
  await secured.user("anonymous", { granted: grantsOf("describe cluster", "read topic orders") });
  const reader = await authenticator.demand(new IncomingMessage(new Socket()), "describeCluster");
  expect(["orders", "refunds"].filter((name) => reader.mayDescribeTopic(name))).toEqual(["orders"]);
});
