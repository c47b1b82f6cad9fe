import { forEachId } from "./for-each-id.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `process-ready 1 2`: each replica takes one Ready and does, or queues, its work. */
export const processReady: InteractionCommand = (cluster, test) => {
  forEachId(cluster, test, { title: "handling Ready", run: (id) => cluster.processReady(id) });
};
