// Our own Protobuf loader accepts files that the compilers of other languages refuse.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { bufErrors } from "../../kit/repository/buf.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const PROTO = join(repositoryRoot, "proto");

describe("the .proto files", () => {
  it("compile", () => {
    expect(bufErrors(PROTO, ["build"])).toBe("");
  });

  it("name one Go package, which Go's generator requires", () => {
    const folder = join(PROTO, "stratalog/v1");
    const option = 'option go_package = "stratalog/v1;stratalogv1";';
    const lacksOption = (name) => !readFileSync(join(folder, name), "utf8").includes(option);
    expect(readdirSync(folder).filter(lacksOption)).toEqual([]);
  });
});
