import { z } from 'zod';
import { describeObject } from '../../kube/manifests/kube-object.ts';
import { quote } from '../../lib/index.ts';
import { ssh } from '../e2e/site.ts';

/** Lists the files and API objects of an installation, each with the commands that damage it and put it back. */

export const host = 'xn03';
/** Created before the installation. */
export const stamp = '/var/tmp/before-site';
export const savedDir = '/var/tmp/drift-sweep';
/** Every edit contains this word. */
export const marker = 'drift-sweep';
/** A copy of super-admin.conf, which no damage affects. */
export const kubectl = `kubectl --kubeconfig ${savedDir}/kubeconfig --request-timeout 20s`;

export interface Subject {
  readonly name: string;
  readonly delete: string | undefined;
  /** Undefined for what is not configuration. */
  readonly edit: string | undefined;
  /** Succeeds if the subject exists, without the edit. */
  readonly isIntact: string;
  readonly putBack: string;
}

const excluded: Readonly<Record<string, RegExp>> = {
  "the system's and its packages' own":
    /^\/etc\/(?:(?:group|g?shadow|passwd)-?$|ld\.so\.cache|timezone|apparmor\.d|chrony\/chrony\.keys)/,
  'caches and copies': /~$|^\/root\/\.kube\/(?!config$)|^\/etc\/kubernetes\/tmp\//,
  'written by the kubelet at its start': /^\/var\/lib\/kubelet\/(?:\w+_state|pki\/kubelet\.|device-plugins)/,
  "the kubelet's unfinished checkpoints": /^\/var\/lib\/kubelet\/\.\d+$/,
  'behind kubelet-client-current.pem': /kubelet-client-\d/,
  "written by the network plugin's pod at its start": /^\/etc\/cni\/|^\/opt\/cni\/bin\/calico/,
};

/** The first match gives the script for sed. */
const fileEdits: readonly (readonly [RegExp, string | undefined])[] = [
  [/\/s?bin\/|\/pki\//, undefined],
  [/^\/etc\/hosts$/, `s/ k8s-api/ ${marker}/`],
  [/\/manifests\//, `0,/^    - --/s//    - --${marker}\\n&/`],
  [/^\/etc\/kubernetes\/[\w-]+\.conf$|\.kube\/config$/, `s/^\\( *\\)server: .*/&\\n\\1tls-server-name: ${marker}/`],
  [/kubelet\/config\.yaml$/, `s/^clusterDomain: .*/clusterDomain: ${marker}/`],
  [/instance-config\.yaml$/, `s/containerd.sock/${marker}.sock/`],
  [/kubeadm-flags\.env$/, `s/--node-ip/--${marker} &/`],
  [/^\/usr\/lib\/systemd\//, `s/^ExecStart=..*/& --${marker}/`],
  [/./, `$a # ${marker}`],
];

/** Also saves a copy of each file. Of the packages, only those of Kubernetes count. */
export function listFiles(): readonly Subject[] {
  const paths = ssh(
    host,
    `mkdir -p ${savedDir} && cat /var/lib/dpkg/info/*.list >${savedDir}/packaged &&
find /etc /usr/local /opt /root/.kube /var/lib/kubelet -path /var/lib/kubelet/pods -prune -o \\( -type f -o -name '*-current.pem' \\) -cnewer ${stamp} -print |
  grep -vxFf ${savedDir}/packaged | sort
find $(dpkg -L kubeadm kubectl kubelet) -maxdepth 0 -type f`,
  )
    .split('\n')
    .filter((path) => !Object.values(excluded).some((pattern) => pattern.test(path)));
  ssh(
    host,
    `cd / && cp -au --parents ${paths.join(' ')} ${savedDir} && cp /etc/kubernetes/super-admin.conf ${savedDir}/kubeconfig`,
  );
  return paths.map((path) => {
    const [, script] = fileEdits.find(([pattern]) => pattern.test(path)) ?? [];
    const rewrite = (edit: string) => `sed ${quote(edit)} ${savedDir}${path} >${path}`;
    // Only a block of /etc/hosts is konverge's, and kubeadm's manual advises moving super-admin.conf away.
    const isHosts = path === '/etc/hosts';
    return {
      name: path,
      delete: isHosts ? rewrite('/BEGIN/,/END/d') : path.endsWith('super-admin.conf') ? undefined : `rm ${path}`,
      edit: script && rewrite(script),
      isIntact: `grep -qs ${isHosts ? 'BEGIN' : "''"} ${path} && ! grep -q ${marker} ${path}`,
      putBack: `cp -a ${savedDir}${path} ${path}`,
    };
  });
}

const apiObject = z.looseObject({
  kind: z.string(),
  metadata: z.object({
    name: z.string(),
    namespace: z.string().optional(),
    labels: z.unknown().optional(),
    annotations: z.unknown().optional(),
    managedFields: z.array(z.object({ manager: z.string() })).default([]),
  }),
  data: z.record(z.string(), z.string()).optional(),
});

/** Returns the operations of a JSON patch. */
function editObject({ kind, data = {} }: z.output<typeof apiObject>): readonly object[] {
  const add = (path: string, value: unknown) => [{ op: 'add', path, value }];
  if (kind.endsWith('Binding')) return add('/subjects/0/name', marker);
  if (kind.endsWith('Role')) return add('/rules/0/verbs', [marker]);
  if (kind === 'Service') return add('/spec/selector/k8s-app', marker);
  if (kind === 'DaemonSet' || kind === 'Deployment')
    return add('/spec/template/spec/containers/0/image', `mirror:5000/${marker}`);
  const setting = /(server: https:\/\/|(?:clusterName|clusterDomain|hostnameOverride): |disable denial )[^\s:]+/;
  return Object.entries(data).flatMap(([key, text]) =>
    key.startsWith('jws-')
      ? []
      : add(`/data/${key}`, setting.test(text) ? text.replace(setting, `$1${marker}`) : marker),
  );
}

/** Lists the objects that kubeadm or konverge wrote. An empty ServiceAccount has no writer, so those of their pods count. */
export function listObjects(): readonly Subject[] {
  const kinds = 'sa,cm,svc,role,rolebinding,clusterrole,clusterrolebinding,pdb,ds,deploy';
  const output = ssh(host, `${kubectl} get ${kinds} -A --show-managed-fields -o jsonpath={.items}`);
  const objects = z
    .array(apiObject)
    .parse(JSON.parse(output))
    .filter(
      ({ kind, metadata: { name, managedFields } }) =>
        managedFields.some(({ manager }) => /^(?:kubeadm|konverge|kubectl)/.test(manager)) ||
        (kind === 'ServiceAccount' && output.includes(`"serviceAccountName":"${name}"`)),
    );
  return objects.map((object) => {
    const { managedFields: _writers, ...metadata } = object.metadata;
    const target = `-n ${metadata.namespace ?? 'default'} ${object.kind} ${metadata.name}`;
    const patch = editObject(object);
    return {
      name: describeObject(object),
      delete: `${kubectl} delete --wait=false ${target}`,
      edit:
        patch.length === 0 ? undefined : `${kubectl} patch ${target} --type json -p ${quote(JSON.stringify(patch))}`,
      isIntact: `found=$(${kubectl} get ${target} -o json) && ! echo "$found" | grep -q ${marker}`,
      putBack: `printf %s ${quote(JSON.stringify({ ...object, metadata }))} | ${kubectl} replace --force --validate=false -f -`,
    };
  });
}
