import { z } from 'zod';
import { minHelmVersion } from '../../kube/helm/operation.ts';
import { checkKubernetesVersion, findDefaults, knownMinors, type ReleaseSet } from '../../kube/releases/index.ts';
import { fields } from '../../lib/index.ts';
import { isAtLeast, omitUndefined } from '../../lib/internal.ts';
import { isWritten, withWrittenKeys } from './fields.ts';

const { version } = fields;

export const versionFields = z.strictObject({
  kubernetes: version('1.34.11').describe(
    'version of kubeadm, kubelet, kubectl and the control plane; selects the defaults of all other versions',
  ),
  containerd: version('2.0.11').optional(),
  runc: version('1.3.6').optional(),
  cniPlugins: version('1.9.1').optional(),
  crictl: version('1.34.0').optional().describe('should match the minor version of Kubernetes'),
  nerdctl: version('2.0.5').optional(),
  buildkit: version('0.31.2').optional(),
  calico: version('3.31.7').optional(),
  etcd: version('3.6.14')
    .optional()
    .describe('version of an external etcd; kubeadm selects the version of a stacked etcd'),
  helm: version('3.19.0')
    .refine((given) => isAtLeast(given, minHelmVersion), {
      message: `must be ${minHelmVersion} or later`,
      params: { fix: 'remove it to use the default' },
      when: ({ issues }) => issues.length === 0,
    })
    .optional()
    .describe('version of Helm, 3.17 or later; default: 3.22.2, and 4.3.3 from Kubernetes 1.35 on'),
  pause: fields
    .pattern(/^\d+\.\d+(\.\d+)?$/, 'is not a tag of the pause image', "'3.9'")
    .optional()
    .describe('tag of the pause image; default: the tag that kubeadm uses (kubeadm config images list)'),
});

export type Versions = Omit<ReleaseSet, 'pause'> & {
  readonly pause: string | undefined;
  /** Present only if it is set, because most clusters have no Helm and backups record these versions. */
  readonly helm?: string;
};

/** The components whose default version can change between releases of konverge. */
export type DefaultedVersion = Exclude<keyof ReleaseSet, 'kubernetes' | 'pause'>;

/** Whether this version is a default, as opposed to one that the operator set. */
export const isDefaultVersion = (resolved: Versions, name: DefaultedVersion): boolean =>
  isWritten(resolved, name) === false;

/** Component versions. Unset ones default to the catalogue's choice for the Kubernetes version. */
export const versions = versionFields
  .transform((input, context): Versions => {
    const { kubernetes } = input;
    const set = findDefaults(kubernetes)?.set;
    const missing: string[] = [];
    const resolve = (name: DefaultedVersion): string => {
      const resolved = input[name] ?? set?.[name];
      if (resolved === undefined) missing.push(name);
      return resolved ?? '';
    };
    const result = {
      kubernetes,
      containerd: resolve('containerd'),
      runc: resolve('runc'),
      cniPlugins: resolve('cniPlugins'),
      crictl: resolve('crictl'),
      nerdctl: resolve('nerdctl'),
      buildkit: resolve('buildkit'),
      calico: resolve('calico'),
      etcd: resolve('etcd'),
      pause: input.pause ?? set?.pause,
      ...omitUndefined({ helm: input.helm }),
    };
    const tooOld = checkKubernetesVersion(input).find(({ severity }) => severity === undefined);
    if (missing.length > 0 && tooOld !== undefined) {
      context.addIssue({ code: 'custom', path: ['kubernetes'], message: tooOld.message, params: { fix: tooOld.fix } });
    } else if (missing.length > 0) {
      const minors = knownMinors().map(([minor]) => minor);
      const message = `Kubernetes ${kubernetes} is not in the catalogue (${minors[0]} to ${minors.at(-1)})`;
      const fix = `choose a version that \`npx konverge releases\` lists, or also set versions.{${missing.join(', ')}}`;
      context.addIssue({ code: 'custom', path: ['kubernetes'], message, params: { fix } });
    }
    return withWrittenKeys(result, input);
  })
  .describe('component versions, without a leading v; quote them, because YAML reads 1.30 as the number 1.3');

/** The default version of Cilium, by the first Kubernetes minor version that gets it. Cilium tests each of these pairs. It cannot skip a minor version. */
export const ciliumVersions = { '1.29': '1.17.18', '1.31': '1.18.12', '1.34': '1.19.6', '1.36': '1.20.0' };
