import { spawn } from "node:child_process";
import { once } from "node:events";
import { ManualTime, runsOn } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { LogOutput } from "./log-output.ts";

const RETRY_MS = 100;

/** An output with room for some bytes; without room it fails as the system does. */
class Disk {
  text = "";
  roomBytes = 0;
  code = "ENOSPC";

  readonly write = (bytes: Uint8Array): number => {
    if (this.roomBytes === 0) throw Object.assign(new Error(this.code), { code: this.code });
    const taken = bytes.subarray(0, this.roomBytes);
    this.roomBytes -= taken.length;
    this.text += Buffer.from(taken).toString("latin1");
    return taken.length;
  };
}

function setUp() {
  const [disk, time] = [new Disk(), new ManualTime()];
  const output = new LogOutput(disk.write, time);
  output.onGap = (lineCount) => output.write(`${lineCount} are missing\n`);
  return { disk, time, output };
}

describe("the output of a log", () => {
  it("has a line when the call returns", () => {
    const { disk, output } = setUp();
    disk.roomBytes = 100;
    output.write("last words\n");
    expect(disk.text).toBe("last words\n");
  });

  it("goes on in the middle of a line once a full disk has room", () => {
    const { disk, time, output } = setUp();
    disk.roomBytes = 4;
    output.write("first\n");
    output.write("second\n");
    expect(disk.text).toBe("firs");
    disk.roomBytes = 100;
    time.advance(RETRY_MS);
    expect(disk.text).toBe("first\nsecond\n");
    expect([output.droppedLineCount, time.pendingCount]).toEqual([0, 0]);
  });

  it("drops lines above the limit, and reports the gap in its place", () => {
    const { disk, time, output } = setUp();
    const line = `${"x".repeat(99_999)}\n`;
    for (let count = 0; count < 12; count++) output.write(line);
    // Short enough for the rest of the memory, and yet later than lines that are missing.
    output.write("short\n");
    expect(output.droppedLineCount).toBe(3);
    disk.roomBytes = 10_000_000;
    time.advance(RETRY_MS);
    output.write("after\n");
    expect(disk.text).toBe(`${line.repeat(10)}3 are missing\nafter\n`);
    expect(output.droppedLineCount).toBe(3);
  });

  it("waits for no reader that has closed its pipe", () => {
    const { disk, time, output } = setUp();
    disk.code = "EPIPE";
    output.write("first\n");
    expect(time.pendingCount).toBe(0);
    disk.roomBytes = 100;
    output.write("second\n");
    expect(disk.text).toBe("first\nsecond\n");
  });

  it.runIf(runsOn("POSIX", "pipes"))("does not block on a pipe without a reader", async () => {
    const program = `
      import { LogOutput } from ${JSON.stringify(new URL("log-output.ts", import.meta.url).href)};
      const output = new LogOutput();
      const line = "x".repeat(99_999) + "\\n";
      for (let count = 0; count < 20; count++) output.write(line);
      process.stderr.write("dropped " + (output.droppedLineCount > 0));
      process.exit(3);
    `;
    const args = ["--conditions=@stratalog/source", "--input-type=module", "-e"];
    const child = spawn(process.execPath, [...args, program]);
    let said = "";
    child.stderr.on("data", (text: Buffer) => (said += text.toString()));
    const [code] = (await once(child, "exit")) as [number];
    expect([code, said]).toEqual([3, "dropped true"]);
  });
});
