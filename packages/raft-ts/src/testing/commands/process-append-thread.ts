import { forEachId } from "./for-each-id.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `process-append-thread 1`: the append worker carries out its oldest message. */
export const processAppendThread: InteractionCommand = (cluster, test) => {
  forEachId(cluster, test, {
    title: "processing append thread",
    run: (id) => cluster.processAppendThread(id),
  });
};
