import { createRequire } from "node:module";
import { expect, it, onTestFinished, vi } from "vitest";
import { loadDefinitions, methodAt, reflectionDefinition } from "./definitions.ts";

/** The loader's own copy of protobufjs, which builds the codecs. */
const loaderPath = createRequire(import.meta.url).resolve("@grpc/proto-loader");
const protobuf = createRequire(loaderPath)("protobufjs");

it("builds a codec once, at its first use, and only from the types that it needs", async () => {
  const fromJSON = vi.spyOn(protobuf.Type, "fromJSON");
  onTestFinished(() => fromJSON.mockRestore());
  vi.resetModules();
  const { messageCodec, serviceDefinition } = await import("./index.ts");
  serviceDefinition("AdminService");
  const codec = messageCodec("Record");
  expect(fromJSON).not.toHaveBeenCalled();

  const record = { offset: 7, headers: [{ key: "k" }] };
  expect(messageCodec("Record").decode(codec.encode(record))).toMatchObject(record);
  expect(fromJSON.mock.calls.map(([name]) => name)).toEqual(["Record", "Header"]);
});

it("defines every method as proto-loader does from the whole contract", () => {
  const services = Object.values(loadDefinitions()).filter((one) => !("format" in one));
  const summary = (method) => [
    [method.path, method.originalName, method.requestStream, method.responseStream],
    method.requestDeserialize(method.requestSerialize({})),
    method.responseDeserialize(method.responseSerialize({})),
  ];
  expect(services).toHaveLength(10);
  for (const method of services.flatMap((service) => Object.values(service))) {
    expect(summary(methodAt(method.path))).toEqual(summary(method));
  }
});

it("gives reflection the files' options too", () => {
  const [{ fileDescriptorProtos }] = Object.values(reflectionDefinition());
  expect(fileDescriptorProtos[0].toString()).toContain("stratalog/v1;stratalogv1");
});
