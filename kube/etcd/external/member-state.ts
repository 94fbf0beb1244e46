import { z } from 'zod';
import { type Probe, precondition, type Resource, refused, type Script, sh } from '../../../lib/index.ts';
import { sections } from '../../../lib/internal.ts';
import { etcdManifest } from '../../paths.ts';
import { defineExternalEtcdctl, etcdctlPath } from '../etcdctl.ts';
import { type EtcdMember, parseEtcdJson, parseMembers } from '../members.ts';
import { clientUrl } from './flags.ts';
import { caFiles, memberFiles, memberMarker } from './paths.ts';

/** The observed state of one etcd host and, if it is a healthy member, of its cluster. */
export interface MemberState {
  /** Whether the data directory has a write-ahead log, in which case etcd resumes instead of bootstrapping. */
  readonly hasData: boolean;
  /** Whether the service is active with an unexpired certificate, so that peers can connect. */
  readonly running: boolean;
  /** Whether it is a voting member of a cluster with quorum. */
  readonly healthy: boolean;
  /** The cluster ID in hex, if healthy. */
  readonly cluster: string | undefined;
  /** The member list, if healthy. */
  readonly members: readonly EtcdMember[];
}

const headerSchema = z.object({ header: z.object({ cluster_id: z.string() }) });

/** Defines the shell function `e`, which runs etcdctl against the local member only. */
export const localEtcdctl = (address: string): Script =>
  defineExternalEtcdctl({ endpoints: [clientUrl(address)], caFile: caFiles.certFile, ...memberFiles });

/** Reads the member's state. */
export function memberStateProbe({ address }: { readonly address: string }, dataDir: string): Probe<MemberState> {
  return sections(
    'etcd-member',
    {
      // Like wal.Exist in etcd, treat a directory without a write-ahead log as empty.
      data: sh`ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1 && echo yes`,
      running: sh`[ "$(systemctl is-active etcd.service 2>/dev/null)" = active ] || exit 0
openssl x509 -in ${memberFiles.certFile} -noout -checkend 0 >/dev/null 2>&1 || exit 0
echo yes`,
      members: sh`[ -x ${etcdctlPath} ] || exit 0
${localEtcdctl(address)}
e endpoint health >/dev/null 2>&1 || exit 0
members=$(e member list -w json) || exit 0
printf '%s\n' "$members"`,
      health: sh`e endpoint health --cluster -w json 2>/dev/null || :`,
    },
    (output) => {
      const healthy = output('members') !== '';
      return {
        hasData: output('data') !== '',
        running: output('running') !== '',
        healthy,
        cluster: healthy ? parseClusterId(output('members')) : undefined,
        members: healthy ? parseMembers(output('members'), output('health')) : [],
      };
    },
  );
}

const parseClusterId = (members: string): string =>
  BigInt(headerSchema.parse(parseEtcdJson(members)).header.cluster_id).toString(16);

/** Rejects a host that has a stacked etcd member, or etcd data that this role did not create. */
export const noOtherEtcd = (dataDir: string): Resource<string> =>
  precondition('etcd-data', dataDir, {
    probe: {
      script: sh`if [ -e ${etcdManifest} ]; then echo pod
elif [ ! -e ${memberMarker} ] && ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1; then echo data
fi`,
      parse: (out) => out.toString('utf8').trim(),
    },
    refuse(conflict) {
      if (conflict === 'pod') {
        return refused('this host already runs a stacked etcd member managed by kubeadm', {
          fix: 'set cluster.etcd: stacked, because an existing cluster cannot change its etcd topology; to discard that cluster, run `kubeadm reset` on the host',
        });
      }
      if (conflict !== 'data') return undefined;
      return refused(`${dataDir} contains etcd data that konverge did not create`, {
        fix: 'konverge does not take over another etcd: use another host, or see node_modules/konverge/roles/etcd/README.md to start from a restored snapshot',
      });
    },
  });
