import { ScriptCluster } from "../script-cluster.ts";
import type { ScriptCase } from "../script/parse-script.ts";

/** One command: acts on the cluster and writes to its output. */
export type InteractionCommand = (cluster: ScriptCluster, test: ScriptCase) => void;
