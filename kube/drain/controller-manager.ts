// After the restart of the leading controller manager there is none for a while. A pod that is evicted then stays an
// endpoint of its Services until it has exited.

import { z } from 'zod';
import { asKonvergeError } from '../../lib/index.ts';
import { pollUntil, runState } from '../../lib/internal.ts';
import { readsProbe } from '../api/request.ts';
import { controllerManagerLease } from '../control-plane/static-pod.ts';
import type { Drain } from './options.ts';

/** Longer than a change of the leader takes with the default lease of 15 s. */
const leaderSeconds = 30;

const podsPath = '/api/v1/namespaces/kube-system/pods?labelSelector=component=kube-controller-manager';

const leaseSchema = z.object({ spec: z.object({ renewTime: z.string() }) });
const containers = z.array(z.object({ command: z.array(z.string()).default([]) }));
const podsSchema = z.object({ items: z.array(z.object({ spec: z.object({ containers }) })) });

const getShared = runState((): { wait?: Promise<void> | undefined } => ({}));

/** Waits until a controller manager renews its Lease, or for `leaderSeconds`. Drains that overlap share one wait. */
export function awaitControllerManager(drain: Drain): Promise<void> {
  const shared = getShared();
  shared.wait ??= awaitRenewal(drain).finally(() => {
    shared.wait = undefined;
  });
  return shared.wait;
}

async function awaitRenewal(drain: Drain): Promise<void> {
  const readRenewal = async (): Promise<string | undefined> =>
    leaseSchema.safeParse(await tryRead(drain, controllerManagerLease)).data?.spec.renewTime;
  const first = await readRenewal();
  if (first === undefined || (await isElectionOff(drain))) return;
  await pollUntil(readRenewal, {
    host: drain.host.host,
    seconds: leaderSeconds,
    isDone: (time) => time !== undefined && time !== first,
  });
}

/** Without leader election, nobody renews the Lease, which may remain from before. */
async function isElectionOff(drain: Drain): Promise<boolean> {
  const pods = podsSchema.safeParse(await tryRead(drain, podsPath)).data?.items ?? [];
  const words = pods.flatMap(({ spec }) => spec.containers).flatMap(({ command }) => command);
  return words.some((word) => /--leader-elect=[0fF]/.test(word));
}

/** The wait is a precaution, so a failed request does not stop the drain. */
const tryRead = ({ read, api }: Drain, path: string): Promise<unknown> =>
  read(readsProbe('controller-manager', api, [path], ([body]) => body)).catch((error: unknown) => {
    if (asKonvergeError(error).code !== 'ProbeFailed') throw error;
  });
