// Names that the examples of docs/recipes/job-flows.md use without declaring them.
import type * as jobFlows from "../../../../../examples/job-flows.ts";

export declare const stepsOf: typeof jobFlows.stepsOf;
export declare const string: typeof import("@stratalog/client").string;
