import pLimit from 'p-limit';

/** Lets the roles of several hosts change one host, one resource at a time. */
export interface ApplyQueue {
  /** Returns the number of tasks that have ended. A probe result is outdated if this has grown since its request. */
  completed(): number;
  run<T>(task: () => Promise<T>): Promise<T>;
}

export function createApplyQueue(): ApplyQueue {
  const limit = pLimit(1);
  let completed = 0;
  return {
    completed: () => completed,
    run: (task) =>
      limit(() =>
        task().finally(() => {
          completed += 1;
        }),
      ),
  };
}
