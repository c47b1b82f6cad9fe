import { forEachId } from "./for-each-id.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `process-apply-thread 1`: the apply worker carries out its oldest message. */
export const processApplyThread: InteractionCommand = (cluster, test) => {
  forEachId(cluster, test, {
    title: "processing apply thread",
    run: (id) => cluster.processApplyThread(id),
  });
};
