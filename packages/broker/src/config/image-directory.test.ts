import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { loadBrokerConfig } from "./load-broker-config.ts";

const METAS = { member: '{"clusterId":"c"}', unjoined: "{}", damaged: "{" };

function directory(content: string): string {
  const path = mkdtempSync(join(tmpdir(), "stratalog-image-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  if (content === "empty") return path;
  mkdirSync(join(path, "wal"));
  writeFileSync(join(path, "meta.json"), METAS[content]);
  return path;
}

function load(imagePath: string, text: string, variables = {}) {
  const environment = {
    STRATALOG_NODE_ID: "1",
    STRATALOG_IMAGE_DATA_DIR: imagePath,
    STRATALOG_IMAGE_LISTENERS_HTTP_PORT: "9644",
    ...variables,
  };
  return loadBrokerConfig({ environment, file: { path: "broker.yaml", text } });
}

it("the image's values rank above the defaults and below the file", () => {
  const port = (...given) => load("/image", ...given).listeners.http.port;
  expect(port("")).toBe(9644);
  expect(port("listeners.http.port: 80")).toBe(80);
  expect(port("listeners.http.port: 80", { STRATALOG_LISTENERS_HTTP_PORT: "9644" })).toBe(9644);
  expect(port("", { STRATALOG_LISTENERS_HTTP_PORT: "" })).toBe(9654);
});

it.each([
  ["empty", "empty", "file", []],
  ["empty", "member", "file", []],
  ["unjoined", "empty", "file", []],
  ["member", "empty", "image", ["stays in use"]],
  ["member", "unjoined", "image", ["stays in use"]],
  ["damaged", "empty", "image", ["stays in use"]],
  ["member", "member", "file", ["has data too"]],
])("with the image's directory %s and the file's %s, the %s wins", (image, file, used, texts) => {
  const paths = { image: directory(image), file: directory(file) };
  const warnings = texts.map((text) => expect.stringContaining(text));
  expect(load(paths.image, `data.dir: ${paths.file}`)).toMatchObject({
    dataDir: paths[used],
    warnings,
    healthWarnings: warnings,
  });
});

it("keeps the image's directory although the file's value, which was never used, is invalid", () => {
  const path = directory("member");
  expect(load(path, "data.dir: $DATA").dataDir).toBe(path);
});

it("does not warn if the file names the image's directory, or a variable names another", () => {
  const path = directory("member");
  expect(load(path, `data.dir: ${path}/.`).warnings).toEqual([]);
  const config = load(path, "data.dir: /data", { STRATALOG_DATA_DIR: "/other" });
  expect(config).toMatchObject({ dataDir: "/other", warnings: [] });
});
