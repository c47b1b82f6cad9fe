import type { Decision, Random, StateFormat } from "@stratalog/base";

/**
 * A handler's inputs besides the state. Time and randomness are passed in, so that replay needs
 * neither.
 */
export interface DecisionContext {
  /** The leader's wall clock, milliseconds since 1970. */
  readonly nowMs: number;
  readonly random: Random;
}

/**
 * A state machine to replicate. States are immutable values: `handle` changes nothing, and `replay`
 * returns a new state. `replay` is deterministic: the same records give the same state on every
 * replica and after every restart.
 */
export interface StateMachineDefinition<State, Command, StateRecord, Response>
  extends StateFormat<State, StateRecord> {
  /** Short name for logs and errors. */
  readonly name: string;
  initialState(): State;
  handle(state: State, command: Command, context: DecisionContext): Decision<StateRecord, Response>;
  replay(state: State, record: StateRecord): State;
}
