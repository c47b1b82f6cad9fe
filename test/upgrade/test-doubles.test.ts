import { expect, it } from "vitest";
import { UserProject } from "./user-project.ts";

const GIVEN = `
  import { expectTypeOf as of, vi } from "vitest";
  import type * as S from "@stratalog/client";
  type Stream = Pick<S.EventStream<number>, "follow">;
  type Job = Pick<S.Job, "progress">;
  declare const stream: S.EventStream<number>, job: S.Job, queue: S.Queue;
`;

const PROGRAMS = {
  "0.4.0": `
    const streams: Stream[] = [
      { async *follow() { yield { kind: "caughtUp" }; } },
      { async *follow(options) { options?.signal?.throwIfAborted(); } },
      { follow: (options) => stream.follow(options) },
    ];
    const seen: S.JobProgress[] = [];
    const jobs: Job[] =
      [{ progress() {} }, { progress: (it) => seen.push(it) }, { progress: vi.fn() }];
    class FakeJob implements Job { progress(it: S.JobProgress): void {} }
    const items: AsyncGenerator<S.FollowItem<number>, void, void> = stream.follow();
    const report = (): void => job.progress(1);
    queue.work({ handler: (it) => it.progress({ step: 1 }) });
  `,
  "0.5.0": `
    const following = stream.follow({ from: { cursor: "" } });
    of(following).toEqualTypeOf<S.Following<number>>();
    of<ReturnType<Stream["follow"]>>().toEqualTypeOf<S.Following<number>>();
    const { cursor } = stream.follow();
    of(cursor).toEqualTypeOf<string | undefined>();
    for await (const item of stream.follow()) of(item).toEqualTypeOf<S.FollowItem<number>>();
    const fake: Stream = { follow: () => following };
    await fake.follow().start();
    vi.spyOn(stream, "follow").mockReturnValue(following);
    const noOptions: Parameters<Stream["follow"]> = [];
    await job.progress(1);
    job.progress(1).then(() => {});
    const reported: PromiseLike<void> = job.progress(1);
    const closable = { finished: Promise.resolve(), async close() {} };
    const worker: Pick<S.Worker, "finished" | "close"> = closable;
    const partial: Partial<S.Worker> = closable;
    vi.spyOn(queue, "work").mockResolvedValue(closable as S.Worker);
  `,
};

it("calls and test doubles of follow, progress and workers compile as in 0.4.0 and in 0.5.0", async () => {
  await using project = await UserProject.create();
  for (const [version, program] of Object.entries(PROGRAMS)) {
    await project.write(`${version}.ts`, GIVEN + program);
  }
  expect((await project.compile({ noEmit: true })).join("\n")).toBe("");
});
