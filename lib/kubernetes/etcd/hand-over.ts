import { type Change, type Resource, type Script, sh } from '../../index.ts';
import type { EtcdMember } from './members.ts';
import { type EtcdState, etcdStateProbe, findLeader } from './state.ts';

/**
 * Another member leads etcd than this one, which is about to restart. Without that, nobody is answered until the others have
 * missed their leader and chosen a new one, and some who asked meanwhile get an error. Nothing is done where etcd does not answer, or nobody
 * else could lead. `etcdctl` defines the shell function `e`, which asks this member: only a leader can hand over.
 */
export function transferLeadership(name: string, etcdctl: Script): Resource<EtcdState | undefined> {
  const view = etcdStateProbe(etcdctl);
  return {
    kind: 'etcd',
    id: `led by another member than ${name}`,
    gate: true,
    probe: {
      script: sh`( ${view.script} ) || :`,
      parse: (out) => (out.length === 0 ? undefined : view.parse(out)),
    },
    diff(seen): readonly Change[] {
      const heir = seen && heirOf(seen, name);
      return heir === undefined ? [] : [{ path: 'leader', from: name, to: heir.name }];
    },
    async apply(host, seen) {
      const heir = seen && heirOf(seen, name);
      if (heir === undefined) return;
      await host.run(
        sh`${etcdctl}
e move-leader ${heir.id}`,
        { what: `let ${heir.name} lead etcd` },
      );
    },
  };
}

/** Who can lead instead of `name`; undefined = nobody can, or it does not lead. */
const heirOf = (view: EtcdState, name: string): EtcdMember | undefined =>
  findLeader(view) === name
    ? view.members.find((member) => member.name !== name && !member.learner && member.healthy)
    : undefined;
