import { z } from 'zod';
import { undoDroppedShape } from '../../kube/host/leftovers.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { type Diagnostic, fields } from '../../lib/index.ts';
import { problemIf, sysctlKey, warn } from '../../lib/internal.ts';

const printable = /^[\x20-\x7e]+$/;

const value = z.union([z.number(), z.string()]).superRefine((input, context) => {
  const text = String(input);
  if (printable.test(text) && text.trim() === text) return;
  const invalid = text.match(/[^\x20-\x7e]/)?.[0];
  const message =
    invalid === undefined
      ? `'${text}' is empty or has leading or trailing whitespace`
      : `'${text}' contains the invalid character '${invalid}'`;
  // The kernel would parse the leading digits and silently drop the rest, so the value would never match.
  context.addIssue({ code: 'custom', message, params: { fix: 'use a number or printable ASCII text' } });
});

export const kernelModules = z
  .array(fields.kernelModuleName)
  .default(['overlay', 'br_netfilter', 'nf_conntrack'])
  .describe('kernel modules to load now and at boot');

export const kernelSettings = z
  .record(fields.pattern(/^[\w-]+(?:[./][\w*-]+)+$/, 'is not a valid sysctl name', 'net.ipv4.ip_forward'), value)
  .default({})
  .describe('sysctls by dotted name; write a list of numbers as one string');

export const unmanagedDevicesFile = '/etc/NetworkManager/conf.d/90-konverge.conf';

export const networkManager = z
  .enum(['unmanaged', 'leave'])
  .default('unmanaged')
  .describe('unmanaged: make NetworkManager, if installed, ignore the interfaces of the pod network');

const givenVars = z.strictObject({
  /** Gives this use of the role its own files, and turns off the defaults of a Kubernetes node. */
  // The name `ra` would give the file of `keepRouterAdvertisements`.
  name: fields
    .pattern(
      /^(?!ra$)[a-z0-9][a-z0-9-]*$/,
      'is not a name of lower-case letters, digits and -, other than ra',
      'tuning',
    )
    .optional()
    .describe('gives this use of the role its own files, and turns off the defaults of a Kubernetes node'),
  /** Loaded now and at boot. Default: none with `name`, otherwise overlay, br_netfilter and nf_conntrack. */
  modules: kernelModules
    .unwrap()
    .optional()
    .describe(
      'kernel modules to load now and at boot; default: none with name, otherwise overlay, br_netfilter and nf_conntrack',
    ),
  /** Such as `{ 'vm.swappiness': 10 }`. */
  settings: kernelSettings,
  /** `unmanaged` makes NetworkManager ignore the pod network. It is the default without `name`. */
  networkManager: networkManager
    .unwrap()
    .optional()
    .describe(`${networkManager.description}; the default without name`),
  interfaces: z
    .array(fields.pattern(/^[\w.*-]+$/, 'is not an interface pattern', 'cilium_*'))
    .optional()
    .describe("interfaces that NetworkManager must ignore besides Calico's"),
  keepForeignRoutes: z
    .boolean()
    .optional()
    .describe('make systemd-networkd, if it runs, keep the routes and routing rules of other programs'),
  keepRouterAdvertisements: z
    .boolean()
    .optional()
    .describe('keep accepting IPv6 router advertisements although settings enable forwarding'),
  ...takeOverShape,
  ...undoDroppedShape,
});

export const sysctlVars = givenVars.transform(completeVars);

type GivenVars = z.output<typeof givenVars>;

export interface SysctlVars extends GivenVars {
  readonly modules: z.output<typeof kernelModules>;
  readonly networkManager: z.output<typeof networkManager>;
  /** Set if NetworkManager is configured by default, and no var shows that the host is meant to be a node. */
  readonly assumesNode?: true;
}

export const forwarding = 'net.ipv4.ip_forward';

/** A use without a name has the defaults of a Kubernetes node. */
function completeVars(vars: GivenVars): SysctlVars {
  if (vars.name !== undefined)
    return { ...vars, modules: vars.modules ?? [], networkManager: vars.networkManager ?? 'leave' };
  const complete = {
    ...vars,
    modules: kernelModules.parse(vars.modules),
    networkManager: networkManager.parse(vars.networkManager),
  };
  if (vars.modules === undefined && !Object.keys(vars.settings).map(sysctlKey).includes(forwarding)) {
    warn(
      `role sysctl also prepares the host for Kubernetes: it loads ${complete.modules.join(', ')}, and configures NetworkManager; set name to apply only your settings, or list the modules`,
      'sysctl-node-defaults',
    );
  }
  const isBridged = modulesToLoad({ ...vars, modules: vars.modules ?? [] }).some((name) => /^br.netfilter$/.test(name));
  return vars.networkManager === undefined && !isBridged ? { ...complete, assumesNode: true } : complete;
}

/** Sysctls that exist only while a module is loaded, by prefix. */
const providers: readonly (readonly [prefix: string, module: string])[] = [
  ['net.bridge.', 'br_netfilter'],
  ['net.netfilter.nf_conntrack', 'nf_conntrack'],
  ['net.ipv4.vs.', 'ip_vs'],
];

/** Returns the listed modules, followed by any others that the sysctls require. */
export function modulesToLoad({ modules, settings }: Pick<SysctlVars, 'modules' | 'settings'>): readonly string[] {
  const keys = Object.keys(settings).map(sysctlKey);
  const listed = new Set(modules.map((name) => name.replaceAll('-', '_')));
  const needed = providers.filter(([prefix]) => keys.some((key) => key.startsWith(prefix))).map(([, name]) => name);
  return [...modules, ...needed.filter((name) => !listed.has(name))];
}

/** Finds sysctls that conflict with each other. */
export function findConflictingSysctls({ settings }: Pick<SysctlVars, 'settings'>): readonly Diagnostic[] {
  const values = new Map(Object.entries(settings).map(([key, setting]) => [sysctlKey(key), String(setting)]));
  const noIpv6 = ['net.ipv6.conf.all.disable_ipv6', 'net.ipv6.conf.default.disable_ipv6'].find(
    (key) => values.get(key) === '1',
  );
  const bridged = 'net.bridge.bridge-nf-call-ip6tables';
  return problemIf(noIpv6 !== undefined && values.get(bridged) === '1', {
    message: `${noIpv6} = 1 conflicts with ${bridged} = 1`,
    fix: 'remove one of them; note that disabling IPv6 also removes ::1',
  });
}
