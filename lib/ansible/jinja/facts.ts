// Ansible's facts that follow from konverge's.

import { getOwn } from '../../core/objects.ts';
import { unameMachines } from '../../resources/facts/arch.ts';
import type { Facts } from '../../resources/facts/facts.ts';
import { getFqdn } from '../../resources/facts/fqdn.ts';
import type { LookUp } from './data.ts';
import { JinjaError, unavailable } from './errors.ts';

const distributions = {
  almalinux: 'AlmaLinux',
  centos: 'CentOS',
  debian: 'Debian',
  fedora: 'Fedora',
  rhel: 'RedHat',
  rocky: 'Rocky',
  ubuntu: 'Ubuntu',
};

/** Ansible has the other keys too, so they must not count as undefined. */
const partialDict =
  (what: string, known: Readonly<Record<string, unknown>>): LookUp =>
  (key) =>
    getOwn(known, key) ?? unavailable(`${what}.${key}`);

/** With several addresses, only the routing table would tell which one is the default. */
function defaultIpv4({ interfaces, defaultInterface }: Facts): LookUp | undefined {
  const found = interfaces.find(({ name }) => name === defaultInterface);
  const [cidr, second] = found?.addresses.filter((address) => !address.includes(':')) ?? [];
  if (cidr === undefined || second !== undefined) return undefined;
  const [address, prefix] = cidr.split('/');
  return partialDict('default_ipv4', { address, prefix, interface: found?.name, macaddress: found?.mac });
}

/** Each returns undefined if Ansible's value on this host is not known. */
export const ansibleFacts: Readonly<Record<string, (facts: Facts) => unknown>> = {
  architecture: ({ arch }) => unameMachines[arch],
  default_ipv4: defaultIpv4,
  distribution: ({ os }) => getOwn(distributions, os.id),
  distribution_major_version: ({ os }) => String(os.major),
  distribution_release: ({ os }) => (os.id === 'debian' || os.id === 'ubuntu' ? os.codename : undefined),
  // For these, Ansible may add a minor version that os-release(5) lacks.
  distribution_version: ({ os }) => (os.id === 'debian' || os.id === 'centos' ? undefined : os.version || undefined),
  domain: (facts) => getFqdn(facts)?.split('.').slice(1).join('.'),
  fqdn: getFqdn,
  hostname: ({ hostname }) => hostname.split('.')[0],
  kernel: ({ kernel }) => kernel,
  machine: ({ arch }) => unameMachines[arch],
  memtotal_mb: ({ memory }) => memory,
  nodename: ({ hostname }) => hostname,
  os_family: ({ os }) => (os.family === 'rhel' ? 'RedHat' : 'Debian'),
  processor_nproc: ({ cpus }) => cpus,
  system: () => 'Linux',
};

function readFact(facts: Facts, name: string): unknown {
  const value = (getOwn(ansibleFacts, name) ?? unavailable(`the fact ${name}`))(facts);
  if (value === undefined) throw new JinjaError('unknownFact', `the fact ${name} is not known for this host`);
  return value;
}

export const isFactVar = (name: string): boolean =>
  name === 'ansible_facts' ||
  (name.startsWith('ansible_') && Object.hasOwn(ansibleFacts, name.slice('ansible_'.length)));

/** Returns `ansible_facts` or a var such as `ansible_hostname`. A var that is given replaces the fact in both forms. */
export function factVar(name: string, facts: Facts, given: LookUp): unknown {
  if (name === 'ansible_facts') return (fact: string) => given(`ansible_${fact}`) ?? readFact(facts, fact);
  return isFactVar(name) ? readFact(facts, name.slice('ansible_'.length)) : undefined;
}
