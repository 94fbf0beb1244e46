import { z } from 'zod';
import { type Probe, precondition, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import {
  defineExternalEtcdctl,
  type EtcdMember,
  etcdctlPath,
  etcdManifest,
  parseEtcdJson,
  parseMembers,
} from '../../lib/kubernetes/internal.ts';
import { clientUrl } from './flags.ts';
import { caFiles, memberFiles, memberMarker } from './paths.ts';

/** What one etcd host says of itself, and of the cluster when it is a healthy member. */
export interface MemberState {
  /** its data folder holds a member's log: etcd begins no more, it goes on */
  readonly data: boolean;
  /** that data, or what may come to be there, is of this role's making */
  readonly ours: boolean;
  /** others can speak to it: its certificate is good */
  readonly running: boolean;
  /** it votes, and has a quorum behind it */
  readonly healthy: boolean;
  /** the cluster's id in hex, when healthy */
  readonly cluster: string | undefined;
  /** as it lists them, when healthy */
  readonly members: readonly EtcdMember[];
}

const header = z.object({ header: z.object({ cluster_id: z.string() }) });

/** Defines the shell function `e` on an etcd host: etcdctl, asking the member of that host alone. */
export const localEtcdctl = (address: string): Script =>
  defineExternalEtcdctl({ endpoints: [clientUrl(address)], caFile: caFiles.certFile, ...memberFiles });

/** One script that only reads. A host on which nothing is installed yet says nothing. */
export function memberStateProbe({ address }: { readonly address: string }, dataDir: string): Probe<MemberState> {
  return {
    // As etcd's own wal.Exist has it: without a log it takes the folder for empty.
    script: sh`ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1 && echo data
[ ! -e ${memberMarker} ] || echo ours
[ "$(systemctl is-active etcd.service 2>/dev/null)" = active ] || exit 0
openssl x509 -in ${memberFiles.certFile} -noout -checkend 0 >/dev/null 2>&1 || exit 0
echo running
[ -x ${etcdctlPath} ] || exit 0
${localEtcdctl(address)}
e endpoint health >/dev/null 2>&1 || exit 0
members=$(e member list -w json) || exit 0
printf '@@\n%s\n@@\n%s\n' "$members" "$(e endpoint health --cluster -w json 2>/dev/null)"`,
    parse(out) {
      const [words = '', members, health = ''] = out.toString('utf8').split('@@\n');
      const said = new Set(words.split('\n'));
      return {
        data: said.has('data'),
        ours: said.has('ours'),
        running: said.has('running'),
        healthy: members !== undefined,
        cluster: members === undefined ? undefined : clusterIn(members),
        members: members === undefined ? [] : parseMembers(members, health),
      };
    },
  };
}

const clusterIn = (members: string): string =>
  BigInt(header.parse(parseEtcdJson(members)).header.cluster_id).toString(16);

/** No other etcd is here: neither kubeadm's own member nor data that this role has not made. */
export const noOtherEtcd = (dataDir: string): Resource<string> =>
  precondition('etcd-data', dataDir, {
    probe: {
      script: sh`if [ -e ${etcdManifest} ]; then echo pod
elif [ ! -e ${memberMarker} ] && ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1; then echo data
fi`,
      parse: (out) => out.toString('utf8').trim(),
    },
    refuse(found) {
      if (found === 'pod') {
        return refused('kubeadm runs a member of etcd here, beside the API server', {
          fix: 'a cluster that stands keeps its topology: cluster.etcd: stacked. If it is given up: `kubeadm reset` on the host',
        });
      }
      if (found !== 'data') return undefined;
      return refused(`${dataDir} holds etcd data that is not of this role’s making`, {
        fix: `save or move away ${dataDir}/member, then run again. If you have restored it there for this very member: touch ${memberMarker}`,
      });
    },
  });
