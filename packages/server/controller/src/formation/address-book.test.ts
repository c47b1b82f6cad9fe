import { brokerId } from "@stratalog/base";
import { emptyImage, type MetadataImage } from "@stratalog/metadata";
import { testHello } from "@stratalog/raft-host/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { AddressBook } from "./address-book.ts";

const OTHER = brokerId(2);
let book: AddressBook;
/** The host at which the other broker can be reached. */
let reachable: string | undefined;

const at = (host: string) => ({ host, port: 9_103 });
const dialled = (): string | undefined => book.addresses().get(OTHER)?.host;
const hear = (host: string, start: string): boolean =>
  book.hear({ ...testHello(OTHER, start), address: at(host) });

function ticks(count: number): readonly (string | undefined)[] {
  const hosts = Array.from({ length: count }, () => (book.tick() ? [dialled()] : []));
  return hosts.flat();
}

function follow(fields: Partial<Record<keyof MetadataImage, unknown>>): void {
  book.follow({ ...emptyImage(), ...fields } as MetadataImage);
}

beforeEach(() => {
  reachable = "seed";
  book = new AddressBook(
    brokerId(1),
    [{ brokerId: 2, ...at("seed") }],
    () => dialled() === reachable,
  );
  follow({ brokers: new Map([[OTHER, { peerAddress: at("registered") }]]) });
});

describe("AddressBook", () => {
  it("keeps an address while it works, also when a copy of the broker announces another", () => {
    expect(hear("clone", "second")).toBe(false);
    expect(ticks(20)).toEqual([]);
  });

  it("finds a seed that has moved at its registered address", () => {
    reachable = "registered";
    expect(ticks(20)).toEqual(["registered"]);
  });

  it("answers a broker at its new address before it has registered that", () => {
    reachable = "new";
    expect(hear("new", "second")).toBe(true);
    expect(dialled()).toBe("new");
  });

  it("goes back to what worked when a broker with a wrong advertised address restarts", () => {
    ticks(1);
    reachable = undefined;
    expect(ticks(9)).toEqual(["registered", "seed", "registered"]);
    hear("registered", "second");
    expect(dialled()).toBe("seed");
  });

  it("answers a removed broker until it has stopped, as no member", () => {
    follow({ brokerStates: new Map([[OTHER, { status: "removed" }]]) });
    expect([book.isMember(OTHER), ticks(20)]).toEqual([false, []]);
    reachable = undefined;
    ticks(20);
    expect(book.addresses().size).toBe(0);
  });
});
