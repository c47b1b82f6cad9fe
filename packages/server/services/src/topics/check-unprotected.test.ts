import { ModelCluster } from "@stratalog/metadata/testing";
import { expect, it } from "vitest";
import { checkUnprotected } from "./check-unprotected.ts";

it.each([
  { local: "false", controller: "true", isRefused: true },
  { local: "true", controller: "false", isRefused: false },
  { local: "true", controller: "silent", isRefused: true },
  { local: "false", controller: "silent", isRefused: false },
])(
  "prefers the controller's setting ($controller) to its own ($local)",
  async ({ local, controller, isRefused }) => {
    const metadata = new ModelCluster([undefined]);
    metadata.createTopic("bank", 1);
    const set = { "deletion.protection": local };
    metadata.run({ type: "alter-topic-config", name: "bank", set, reset: [] });
    const submit = async () => {
      if (controller === "silent") throw new Error("no answer");
      return { config: { "deletion.protection": controller } };
    };
    const check = checkUnprotected({ metadata, controller: { submit } }, "bank", "no", {
      timeoutMs: 1_000,
    });
    if (isRefused) await expect(check).rejects.toThrow("deletion protection");
    else await check;
  },
);
