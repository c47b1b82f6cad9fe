import { describe, expect, it } from "vitest";
import { checkLeaderEpoch } from "./leader-epoch.ts";

describe("checkLeaderEpoch", () => {
  it("lets requests without an epoch pass and tells older from newer ones", () => {
    expect(checkLeaderEpoch(undefined, 3)).toBe("same");
    expect(checkLeaderEpoch(-1, 3)).toBe("same");
    expect(checkLeaderEpoch(3, 3)).toBe("same");
    expect(checkLeaderEpoch(2, 3)).toBe("client-is-older");
    expect(checkLeaderEpoch(0, 3)).toBe("client-is-older");
    expect(checkLeaderEpoch(4, 3)).toBe("client-is-newer");
  });
});
