import { setTimeout as sleep } from 'node:timers/promises';
import type { HostName } from '../lab/layout.ts';
import { killedAfter } from './killed.ts';
import { labInventory, on, playbook, type SiteRun } from './site.ts';

/** A playbook on the lab's inventory with these hosts marked as leaving. */
export function whileLeaving(names: readonly HostName[], file: string, ...words: readonly string[]): SiteRun {
  process.env['LAB_LEAVING'] = names.join(',');
  return playbook(`playbooks/${file}.ts`, ...labInventory('leaving'), ...words);
}

export const remove = (names: readonly HostName[], ...words: readonly string[]): SiteRun =>
  whileLeaving(names, 'remove', '--yes', names.join(','), ...words);

/** The same, killed (SIGKILL) at random moments. */
export async function removeKilled(names: readonly HostName[], times: number): Promise<void> {
  process.env['LAB_LEAVING'] = names.join(',');
  const moments: string[] = [];
  for (let turn = 0; turn < times; turn++) {
    const seconds = 5 + Math.round(Math.random() * 25);
    const args = [...labInventory('leaving'), '--yes', names.join(',')];
    const inTime = await killedAfter(seconds, 'playbooks/remove.ts', ...args);
    moments.push(inTime ? `${seconds}` : `not within ${seconds}`);
  }
  process.stdout.write(`removal of ${names.join(',')} killed after ${moments.join(', ')} s\n`);
}

export const kubectl = (words: string, via: HostName = 'mn02'): string =>
  on(via, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);

/** Names of the Nodes, sorted. */
export const nodes = (via?: HostName): readonly string[] =>
  kubectl('get nodes -o name', via).replaceAll('node/', '').split('\n').toSorted();

/** Names of etcd's members, sorted. */
export function members(via: HostName = 'mn02'): readonly string[] {
  const pki = '/etc/kubernetes/pki/etcd';
  const etcdctl = `etcdctl --cacert ${pki}/ca.crt --cert ${pki}/peer.crt --key ${pki}/peer.key member list`;
  const listed = kubectl(`-n kube-system exec etcd-${via} -- ${etcdctl}`, via).split('\n');
  return listed.map((line) => line.split(', ')[2] ?? '').toSorted();
}

/** Asks until it is so; a question that fails is asked again. @throws when it is not within `seconds` */
export async function until(what: string, seconds: number, isSo: () => boolean): Promise<void> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const [so, cause] = attempt(isSo);
    if (so) return;
    if (performance.now() > end) throw new Error(`not within ${seconds} s: ${what}`, { cause });
    await sleep(2000);
  }
}

function attempt(isSo: () => boolean): readonly [boolean, unknown?] {
  try {
    return [isSo()];
  } catch (error) {
    return [false, error];
  }
}
