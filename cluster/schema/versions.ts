import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { knownMinor, type ReleaseSet } from '../../releases/index.ts';

const { version } = fields;

const said = z.strictObject({
  kubernetes: version('1.34.11').describe('kubeadm, kubelet, kubectl and the control plane; chooses all others'),
  containerd: version('2.0.11').optional(),
  runc: version('1.3.6').optional(),
  cniPlugins: version('1.9.1').optional(),
  crictl: version('1.34.0').optional().describe('of the minor version of kubernetes'),
  nerdctl: version('2.0.5').optional(),
  buildkit: version('0.31.2').optional(),
  calico: version('3.31.7').optional(),
  etcd: version('3.6.14').optional().describe('of cluster.etcd: external; kubeadm chooses that of a stacked one'),
  pause: fields
    .pattern(/^\d+\.\d+(\.\d+)?$/, 'is not a tag of the pause image', "'3.9'")
    .optional()
    .describe('default: what kubeadm of this minor version uses (kubeadm config images list)'),
});

export type Versions = Omit<ReleaseSet, 'pause'> & { readonly pause: string | undefined };

/** What is not said is what goes with this Kubernetes. */
export const versions = said
  .transform((given, context): Versions => {
    const { kubernetes } = given;
    const set = knownMinor(kubernetes)?.set;
    const chosen = (name: Exclude<keyof ReleaseSet, 'kubernetes' | 'pause'>): string => {
      const found = given[name] ?? set?.[name];
      if (found !== undefined) return found;
      const message = `is missing, and nothing is known of what goes with Kubernetes ${kubernetes}`;
      const fix = 'set it, or choose a Kubernetes version that `npx konverge releases` lists';
      context.addIssue({ code: 'custom', path: [name], message, params: { fix } });
      return '';
    };
    return {
      kubernetes,
      containerd: chosen('containerd'),
      runc: chosen('runc'),
      cniPlugins: chosen('cniPlugins'),
      crictl: chosen('crictl'),
      nerdctl: chosen('nerdctl'),
      buildkit: chosen('buildkit'),
      calico: chosen('calico'),
      etcd: chosen('etcd'),
      pause: given.pause ?? set?.pause,
    };
  })
  .describe("versions without v, always in quotes: '1.30' without them is the number 1.3");
