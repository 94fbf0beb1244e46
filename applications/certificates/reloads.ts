// Loads a certificate into its units. certbot ignores a hook that fails, so each success is recorded on the host.

import { type Fault, fault, type Probe, type Script, sh } from '../../lib/index.ts';
import { type DesiredAcme, pathsOf } from './acme-options.ts';
import { printOwnAddresses } from './own-addresses.ts';
import { joinSections, splitSections } from './sections.ts';

export interface ReloadState {
  /** The content of the deploy hook, or '' unless it is executable. */
  readonly hook: string;
  readonly hasRecords: boolean;
  /** The units whose record does not name the stored certificate. */
  readonly unrecorded: readonly string[];
  readonly missingUnits: readonly string[];
  /** The address at which port 443 presents an earlier certificate of this name, or ''. */
  readonly outdatedAt: string;
}

/** A run sets this for certbot, and reloads the units itself, once the link leads to the certificate. */
export const skipHook: Script = sh`ACME_RELOAD_LATER=1`;

const printVersion = (name: string): Script => sh`sha256sum ${`${pathsOf(name).live}/fullchain.pem`} 2>/dev/null`;

/** Runs `command` for each unit, and records the stored certificate as loaded where it succeeds. */
function recordAfter(command: Script, name: string, units: readonly string[]): Script {
  const { loaded } = pathsOf(name);
  return sh`umask 022
mkdir -p ${loaded} || exit
version=$(${printVersion(name)}) failed=0
for unit in ${units}; do
  ${command} && printf '%s\n' "$version" >${loaded}/"$unit" || failed=1
done
exit "$failed"`;
}

export const reloadUnits = (name: string, units: readonly string[]): Script =>
  recordAfter(sh`systemctl try-reload-or-restart "$unit"`, name, units);

/** For a certificate that is older than the records. Only what port 443 presents can show that it is not loaded. */
export const assumeLoaded = ({ name, units }: DesiredAcme): Script => recordAfter(sh`:`, name, units);

export const forgetLoaded = (name: string): Script => sh`rm -f ${pathsOf(name).loaded}/*`;

/** certbot runs each file in the hook's directory for every certificate, beside the hook that the certificate names. */
export const hookContent = ({ name, units }: DesiredAcme): string =>
  sh`#!/bin/sh
# Managed by konverge. A reload that fails here is repeated by its next run.
[ "$RENEWED_LINEAGE" = ${pathsOf(name).live} ] && [ -z "$ACME_RELOAD_LATER" ] || exit 0
${reloadUnits(name, units)}
`.text;

/** A reload ends for systemd once the signal is sent, so a server gets this long to present the new certificate. */
const loadSeconds = 4;

/** The first line of a PEM certificate includes its serial number. Another certificate, or no answer, proves nothing. */
function printOutdatedAddress({ name, domains }: DesiredAcme): Script {
  const { live, link, archive, placeholder } = pathsOf(name);
  return sh`[ "$(readlink ${link})" = ${live} ] && [ -s ${live}/cert.pem ] || exit 0
find_outdated() {
  for address in $(${printOwnAddresses}); do
    case $address in *:*) address="[$address]" ;; esac
    start=$(timeout 2 openssl s_client -connect "$address:443" -servername ${domains.slice(0, 1)} </dev/null 2>/dev/null |
      sed -n '/^-----BEGIN CERTIFICATE-----/{n;p;q;}')
    [ -n "$start" ] || continue
    ! grep -qF -- "$start" ${live}/cert.pem || return 1
    ! grep -qsF -- "$start" ${archive}/cert*.pem ${placeholder}/fullchain.pem || return 0
  done
  return 1
}
waited=0
while find_outdated; do
  [ "$waited" -lt ${loadSeconds} ] || { printf %s "$address"; exit 0; }
  waited=$((waited + 1))
  sleep 1
done`;
}

export function reloadProbe(desired: DesiredAcme): Probe<ReloadState> {
  const { name, units } = desired;
  const { hook, loaded } = pathsOf(name);
  const script = joinSections([
    sh`[ ! -x ${hook} ] || cat ${hook}`,
    sh`[ ! -d ${loaded} ] || echo yes`,
    sh`version=$(${printVersion(name)})
for unit in ${units}; do [ "$(cat ${loaded}/"$unit" 2>/dev/null)" = "$version" ] || echo "$unit"; done`,
    sh`for unit in ${units}; do
  [ "$(systemctl show -p LoadState "$unit" 2>/dev/null)" != LoadState=not-found ] || echo "$unit"
done`,
    printOutdatedAddress(desired),
  ]);

  function parse(out: Buffer): ReloadState {
    const [content = '', records, unrecorded = '', missing = '', outdatedAt = ''] = splitSections(out);
    const listedIn = (text: string): readonly string[] => units.filter((unit) => text.split('\n').includes(unit));
    return {
      hook: content,
      hasRecords: Boolean(records),
      unrecorded: listedIn(unrecorded),
      missingUnits: listedIn(missing),
      outdatedAt,
    };
  }
  return { script, parse };
}

export function describeReloads(state: ReloadState, { domains, units }: DesiredAcme): readonly Fault[] {
  const missing = state.missingUnits.map((unit) =>
    fault('unit-missing', {
      message: `the unit ${unit} does not exist, so a renewal cannot reload it`,
      fix: 'correct `reload`, or install the unit',
    }),
  );
  if (state.outdatedAt === '') return missing;

  const outdated = fault('certificate-not-served', {
    message: `${state.outdatedAt}:443 still presents an earlier certificate for ${domains[0]}, after a reload of ${units.join(', ')}`,
    fix: "look for a rejected reload in that server's log, and check that `reload` names its unit and that it reads `tls.certificate`",
  });
  return [...missing, outdated];
}
