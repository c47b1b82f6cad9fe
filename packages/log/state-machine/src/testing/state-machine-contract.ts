import { SeededRandom } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeEntry, encodeEntry } from "../core/command-entry.ts";
import type { StateMachineDefinition } from "../core/definition.ts";

/** The inputs of the contract suite for one state machine. */
export interface StateMachineContract<State, Command, StateRecord, Response> {
  readonly definition: StateMachineDefinition<State, Command, StateRecord, Response>;
  /** Histories of commands; time passes between them. */
  readonly commands: fc.Arbitrary<readonly Command[]>;
  /** The state as plain data: equal states give equal data. */
  readonly plain: (state: State) => unknown;
}

/**
 * The contract of every state machine. Replay of a handler's records gives the live state. Records
 * survive encoding. A snapshot restores the same state. Handling alone changes nothing.
 */
export function stateMachineContract<State, Command, StateRecord, Response>(
  contract: StateMachineContract<State, Command, StateRecord, Response>,
): void {
  const { definition, commands, plain } = contract;

  describe(`${definition.name} as a state machine`, () => {
    it("makes the same state from its log's bytes, live and from a snapshot at any point", async () => {
      await fc.assert(
        fc.property(commands, fc.nat(), (history, seed) => {
          const random = new SeededRandom(seed);
          let live = definition.initialState();
          let replayed = definition.initialState();
          for (const [step, command] of history.entries()) {
            const before = JSON.stringify(plain(live));
            const context = { nowMs: 1_700_000_000_000 + step * 1_000, random };
            const decision = definition.handle(live, command, context);
            expect(JSON.stringify(plain(live))).toBe(before);
            if (!decision.ok) continue;
            for (const record of decision.records) live = definition.replay(live, record);
            const texts = decision.records.map((record) => {
              return JSON.stringify(definition.recordToJson(record));
            });
            const entry = decodeEntry(encodeEntry(texts), (value) => {
              return definition.recordFromJson(value);
            });
            if (!entry.ok) throw new Error(entry.reason);
            for (const record of entry.value) replayed = definition.replay(replayed, record);
            if (step % 7 === 0) {
              const loaded = definition.decodeSnapshot(definition.encodeSnapshot(replayed));
              if (!loaded.ok) throw new Error(loaded.reason);
              replayed = loaded.value;
            }
          }
          expect(plain(replayed)).toEqual(plain(live));
        }),
      );
    });

    it("refuses bytes that are no snapshot and values that are no record", () => {
      expect(definition.decodeSnapshot(new Uint8Array([1, 2, 3])).ok).toBe(false);
      for (const value of [null, 7, {}, { type: "no such record", version: 1 }]) {
        expect(() => definition.recordFromJson(value)).toThrow("expected");
      }
    });
  });
}
